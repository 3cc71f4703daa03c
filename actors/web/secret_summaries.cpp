// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/api/cluster_api.hpp"
#include "actors/web/summaries.hpp"
#include "runtime/contract/changed_secrets.hpp"

namespace agora::web {

status summarize_changed_secrets(master_reader& reader, const exchange& asked,
                                 json_stream& out) {
  auto response = ask_twin(reader, asked, "listTasks",
                           {{"with_changed_secrets", "true"},
                            {"framework_id", asked.query("framework_id")}});
  if (!response)
    return response.error();
  out.key("truncated").boolean(response->tasks().truncated());
  out.key("apps").array();
  for (const auto& [key, app] : outdated_apps(response->tasks())) {
    out.object().key("framework_id").text(key.first);
    out.key("app").text(key.second);
    out.key("instances").integer(std::ssize(app.instances));
    out.key("secrets").texts(app.secrets).end();
  }
  out.end();
  return {};
}

} // namespace agora::web
