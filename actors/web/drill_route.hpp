// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

namespace agora::web {

/// The doctor's findings on zones, as JSON, for the workloads that the client
/// has read from the schedulers. The admin tool plans in a process of its own,
/// without credentials, so that no workload can stall or crash the master.
result<std::string> drill_zones(master_reader& reader,
                                const std::string& workloads);

} // namespace agora::web
