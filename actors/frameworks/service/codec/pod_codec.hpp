// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/service/state.pb.h"

namespace agora::service {

/// Reads and validates a pod. The spec's app has the sums of its resources and
/// all of its endpoints as ports.
Spec read_pod(json_value definition, const std::string& group,
              const std::string& path, findings& found);

json_value write_pod(const Spec& spec);

/// One container of a pod as an app, which has all of the pod's ports.
App container_app(const Spec& spec, const Container& container);

} // namespace agora::service
