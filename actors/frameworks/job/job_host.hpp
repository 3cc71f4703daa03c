// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/task_scope.hpp"
#include "actors/frameworks/kit/host_actor.hpp"

namespace agora::jobs {

/// What the kit needs to run the job scheduler as the companion of the service
/// scheduler that `node` describes.
kit::host_options job_host_options(kit::node_description node,
                                   const service::task_scope& scope);

} // namespace agora::jobs
