// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/tasks.pb.h"

#include <string>
#include <vector>

namespace agora {

/// For checks_start: a task's addresses on named networks, those first that its
/// check_network_label prefers. One that is only for one port is
/// "PORT=ADDRESS".
std::vector<std::string>
addresses_to_check(const v1::TaskInfo& task,
                   const v1::ContainerStatus& container);

/// Those of them that are for this port, best first.
std::vector<std::string> addresses_of_port(const std::vector<std::string>& all,
                                           uint32_t port);

} // namespace agora
