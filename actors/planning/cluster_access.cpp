// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/cluster_access.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "actors/planning/agent_fit.hpp"
#include "runtime/base/short_id.hpp"
#include "runtime/json/json_codec.hpp"

#include <algorithm>

namespace agora::planning {

result<json_value> scheduler_link::get(const std::string& path) const {
  auto body = send({"GET", path, {}, {}, {}});
  return body ? parse_json(*body, {1024, values_limit}) : body.error();
}

status scheduler_link::read(const char* method, const std::string& path,
                            google::protobuf::Message& answer,
                            std::string body) const {
  auto got = send({method,
                   path,
                   {{"Content-Type", "application/json"}},
                   std::move(body),
                   {}});
  return got ? from_json(*got, answer, {.bytes = got->size()}) : got.error();
}

status cluster_access::check_deadline() const {
  if (std::chrono::steady_clock::now() < deadline)
    return {};
  return fail(errc::limit_reached, "this takes too long for a master; name a "
                                   "smaller group");
}

result<std::string> absolute_id(const std::string& text) {
  if (auto id = service::resolve_id(text.empty() ? "/" : text))
    return *id;
  return fail(errc::invalid_config, "the id must be one such as /shop/web");
}

result<session::FrameworkList> list_frameworks(const master_call& ask) {
  session::ToolRequest request;
  request.mutable_get_frameworks()->set_without_usage(true);
  auto answer = ask(std::move(request));
  if (!answer)
    return answer.error();
  return std::move(*answer->mutable_frameworks());
}

result<session::FrameworkSummary>
find_managed(const session::FrameworkList& all, const std::string& path,
             const std::string& kind) {
  for (const auto& one : all.frameworks())
    if (one.has_lineage() && one.lineage().path() == path
        && one.state() != "ended")
      return one;
  return fail(errc::not_found, "there is no " + kind + " \"" + path
                                 + "\"; `agora frameworks --tree` lists them");
}

result<session::AgentSummary> find_agent(const master_call& ask,
                                         const std::string& text) {
  session::ToolRequest request;
  request.mutable_get_agents()->set_gone(true);
  auto answer = ask(std::move(request));
  if (!answer)
    return answer.error();
  const auto& agents = answer->agents().agents();
  std::vector<std::string> ids;
  for (const auto& agent : agents)
    ids.push_back(agent.info().id().value());
  auto found = find_id(text, ids, "agent");
  auto is_on_host = [&](const session::AgentSummary& agent) {
    return drill::is_on_machine(agent, text) && agent.state() != "gone";
  };
  if (!found && code_of(found.error()) == errc::not_found
      && std::ranges::count_if(agents, is_on_host) == 1)
    return *std::ranges::find_if(agents, is_on_host);
  if (!found)
    return found.error();
  return agents[static_cast<int>(*found)];
}

status read_history_pages(const master_call& ask, history::Query query,
                          const history_page_handler& take) {
  constexpr int64_t page_items = 5'000;
  constexpr int history_pages_limit = 10'000;
  int64_t left = query.limit();
  for (int count = 0; left > 0 && count < history_pages_limit; ++count) {
    query.set_limit(static_cast<uint32_t>(std::min(left, page_items)));
    session::ToolRequest request;
    request.set_query_history(query.SerializeAsString());
    auto response = ask(std::move(request));
    if (!response)
      return response.error();
    history::Answer page;
    if (!response->has_history() || !page.ParseFromString(response->history()))
      return fail(errc::malformed_message, "the master has sent no history");
    left -= page.events_size() + page.usage_size();
    if (auto failed = take(page); failed || page.next().empty())
      return failed;
    query.set_after(page.next());
  }
  return {};
}

} // namespace agora::planning
