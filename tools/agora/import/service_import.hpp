// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/import/import_report.hpp"

#include "agora/service/definitions.pb.h"

namespace agora {

/// Converts an app or a pod as Marathon has answered it. The service
/// framework's own validator and discovery's label parser judge the result.
/// @param marathon_role Marathon's --mesos_role; empty if it is unknown.
imported_object import_service(site_object given,
                               const std::string& marathon_role);

/// Adds the decisions about a job's task that an app's would need too.
void review_task(const service::App& task, imported_object& one);

} // namespace agora
