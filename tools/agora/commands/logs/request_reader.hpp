// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/history_report/typed_time.hpp"
#include "tools/agora/commands/logs/logs_command.hpp"

namespace agora {

/// Prints the requests for the app `app.id`, from the access logs of all
/// balancers, in time order.
/// @param filter Has `since`, `until`, `tail` and `grep` as for tasks' lines.
tool_exit show_requests(const tool_settings& tool, const app_settings& app,
                        const json_value& filter, const time_zone& zone);

} // namespace agora
