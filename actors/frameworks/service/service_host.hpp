// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/host_actor.hpp"
#include "actors/frameworks/service/api/master_queries.hpp"
#include "actors/frameworks/service/state/service_scope.hpp"

namespace agora::service {

/// What the kit needs to run a scheduler of the service framework `node.name`.
kit::host_options service_host_options(kit::node_description node,
                                       service_scope scope,
                                       std::chrono::milliseconds drain_timeout
                                       = default_drain_timeout,
                                       master_queries queries = {});

} // namespace agora::service
