// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include "agora/service/definitions.pb.h"

// The keys that this release reads, as sorted paths: "backup.verify.mem". The
// items of a list add no step, and "*" stands for any name in a map.

namespace agora::service {

/// The answer of GET /agora/keys: {app, pod}.
json_value published_service_keys(const google::protobuf::Descriptor& app
                                  = *App::descriptor());

/// The answer of GET /agora/job-keys: {job, workers}.
json_value published_job_keys(const google::protobuf::Descriptor& job);

} // namespace agora::service
