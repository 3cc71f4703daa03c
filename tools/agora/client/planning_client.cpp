// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/planning_client.hpp"

#include "runtime/http/cluster_request.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/output/console.hpp"

#include <thread>

namespace agora {

namespace {

/// @returns errc::unreachable if the call may be repeated.
status post_plan(const tool_settings& tool, const std::string& api,
                 const planning_call& call, google::protobuf::Message& answer) {
  // The leader gives a plan 10 s, and a drill 15 s.
  constexpr std::chrono::seconds planning_time{15};
  auto options = with_credentials({});
  options.timeout = tool.timeout + planning_time;
  auto response = http_exchange({"POST",
                                 api + "/agora/v1/" + call.route,
                                 {{"Content-Type", "application/json"}},
                                 to_json(call.request),
                                 {}},
                                options);
  if (response && response->status == 200)
    return from_json(response->body, answer, {.bytes = SIZE_MAX});
  auto body = response ? parse_json(response->body) : response.error();
  auto code = body ? parse_errc((*body)["code"].text()).value_or(errc::conflict)
                   : code_of(body.error());
  auto text = body ? (*body)["message"].text()
                   : "the leader at " + api + ": " + text_of(body.error());
  if (call.is_change && (code == errc::timeout || code == errc::io_failed))
    return fail(errc::timeout,
                text + "; the change may or may not have been applied");
  if (code == errc::not_leader || code == errc::session_lost
      || code == errc::shutting_down || (!response && code == errc::io_failed))
    return fail(errc::unreachable, text);
  return fail(code == errc::invalid_argument ? errc::invalid_config : code,
              text);
}

} // namespace

result<std::string> leader_origin(cluster_client& masters) {
  session::ToolRequest question;
  question.mutable_get_masters();
  auto answer = masters.ask(question);
  if (!answer)
    return answer.error();
  for (const auto& master : answer->masters().masters())
    if (master.number() == answer->masters().leader()
        && master.has_http_address())
      return cluster_scheme() + master.http_address();
  return fail(errc::unreachable, "no master leads; see `agora masters`");
}

status plan_at_leader(const tool_settings& tool, cluster_client& masters,
                      const planning_call& call,
                      google::protobuf::Message& answer) {
  constexpr std::chrono::milliseconds pause{200};
  auto deadline = std::chrono::steady_clock::now() + tool.timeout;
  for (;; std::this_thread::sleep_for(pause)) {
    auto api = leader_origin(masters);
    auto bad = api ? post_plan(tool, *api, call, answer) : api.error();
    if (!bad || code_of(bad) != errc::unreachable
        || std::chrono::steady_clock::now() + pause >= deadline)
      return bad;
  }
}

result<scheduler_name> name_scheduler(const tool_settings& tool,
                                      cluster_client& masters,
                                      const std::string& services) {
  if (!tool.tenant.empty()
      || !is_http_url(services.substr(0, services.find(','))))
    return scheduler_name{tool.tenant, tool.tenant.empty() ? services : ""};
  auto info = services_client{tool, services}.get("/v2/info");
  auto all = info ? living_frameworks(masters) : info.error();
  if (!all)
    return all.error();
  for (const auto& framework : all->frameworks())
    if (framework.info().id().value() == (*info)["frameworkId"].text())
      return framework.has_lineage()
               ? scheduler_name{framework.lineage().path(), ""}
               : scheduler_name{"", framework.info().name()};
  return fail(errc::not_found, "the scheduler at " + services
                                 + " is no framework of this cluster");
}

} // namespace agora
