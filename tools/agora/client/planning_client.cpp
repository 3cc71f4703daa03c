// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/planning_client.hpp"

#include "runtime/http/cluster_request.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/json/json_value.hpp"
#include "tools/agora/output/console.hpp"

namespace agora {

namespace {

/// Empty if the leader has no HTTP port.
result<std::string> api_of_leader(cluster_client& masters) {
  session::ToolRequest request;
  request.mutable_get_masters();
  auto answer = masters.ask(request);
  if (!answer)
    return code_of(answer.error()) == errc::unreachable
             ? result<std::string>{answer.error()}
             : std::string{};
  for (const auto& one : answer->masters().masters())
    if (one.number() == answer->masters().leader() && one.has_http_address())
      return (uses_tls() ? "https://" : "http://") + one.http_address();
  return std::string{};
}

} // namespace

result<bool> plan_at_leader(const tool_settings& tool, cluster_client& masters,
                            const planning_call& call,
                            google::protobuf::Message& answer) {
  // The leader gives a plan 10 s, and a drill 15 s.
  constexpr std::chrono::seconds planning_time{15};
  auto api = api_of_leader(masters);
  if (!api || api->empty())
    return api ? result<bool>{false} : api.error();
  auto options = with_credentials({});
  options.timeout = tool.timeout + planning_time;
  auto response = http_exchange({"POST",
                                 *api + "/agora/v1/" + call.route,
                                 {{"Content-Type", "application/json"}},
                                 to_json(call.request),
                                 {}},
                                options);
  if (response && response->status == 200) {
    auto bad = from_json(response->body, answer, {.bytes = SIZE_MAX});
    return bad ? result<bool>{bad} : true;
  }
  auto body = response ? parse_json(response->body) : response.error();
  const std::optional<errc> code
    = body ? parse_errc((*body)["code"].text()) : code_of(body.error());
  auto text = body ? (*body)["message"].text() : text_of(body.error());
  if (code == errc::conflict)
    return fail(errc::conflict, text);
  if (call.is_change && (code == errc::timeout || code == errc::io_failed))
    return fail(errc::timeout,
                text + "; the change may or may not have been applied");
  return false;
}

} // namespace agora
