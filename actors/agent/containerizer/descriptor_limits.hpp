// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/containerizer_actor.hpp"

namespace agora {

/// Linux limits the descriptors in transit on Unix sockets for each user of the
/// host, and no namespace or cgroup divides that. So from now on, this kills
/// the containers that would leave other tenants with their user too few.
void watch_descriptors(containerizer_ptr self,
                       std::chrono::nanoseconds least_pause = {});

} // namespace agora
