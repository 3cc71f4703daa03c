// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"
#include "runtime/json/json_stream.hpp"

// The answers below /agora; see docs/reference/web-ui-api.md. Each writes the
// members of one JSON object. They block, and the master hides what the client
// may not see.

namespace agora::web {

status summarize_status(master_reader& reader, const exchange& asked,
                        json_stream& out);
status summarize_agents(master_reader& reader, const exchange& asked,
                        json_stream& out);
status summarize_frameworks(master_reader& reader, const exchange& asked,
                            json_stream& out);
status summarize_tasks(master_reader& reader, const exchange& asked,
                       json_stream& out);
status summarize_demands(master_reader& reader, const exchange& asked,
                         json_stream& out);
status summarize_changed_secrets(master_reader& reader, const exchange& asked,
                                 json_stream& out);
status summarize_roles(master_reader& reader, const exchange& asked,
                       json_stream& out);
status summarize_reservations(master_reader& reader, const exchange& asked,
                              json_stream& out);
status summarize_credentials(master_reader& reader, const exchange& asked,
                             json_stream& out);
status summarize_explanation(master_reader& reader, const exchange& asked,
                             json_stream& out);

/// Drains, deactivates or reactivates an agent, or forecasts that.
status change_maintenance(master_reader& reader, const exchange& asked,
                          json_stream& out);

/// Writes `key`, and the sums of the scalars by name.
void write_scalars(json_stream& out, const char* key,
                   const wire_resources& list);

} // namespace agora::web
