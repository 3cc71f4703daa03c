// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/log_masters.hpp"

#include "runtime/messaging/relay_client.hpp"
#include "tools/agora/client/cluster_client.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace agora {

namespace {

std::string role_of(const session::LogStatus& status,
                    const known_master& master) {
  if (status.number() == 0)
    return "stranger";
  if (status.leader() == status.number())
    return "leader";
  return master.learner ? "learner" : "follower";
}

void add_lag(inspection::LogReport& logs) {
  uint64_t decided = 0;
  for (auto& copy : logs.logs())
    decided = std::max(decided, copy.status().commit_index());
  for (auto& copy : *logs.mutable_logs())
    if (copy.has_status())
      copy.set_lag(decided - std::min(decided, copy.status().applied_index()));
}

} // namespace

result<std::vector<known_master>> find_masters(const tool_settings& settings) {
  session::ToolRequest request;
  request.mutable_get_masters();
  auto answers
    = cluster_client::ask_each(settings.masters, request, settings.timeout);
  // The newest list that anybody has.
  const session::MasterList* list = nullptr;
  for (auto& answer : answers)
    if (answer
        && (list == nullptr
            || answer->masters().commit_index() > list->commit_index()))
      list = &answer->masters();
  if (list == nullptr)
    return std::move(answers.front().error());
  std::vector<known_master> all;
  for (auto& one : list->masters())
    if (auto address = parse_address(one.address()))
      all.push_back({std::move(*address), one.number(), one.learner()});
  for (auto& told : settings.masters)
    if (!relay::is_server(told)
        && std::none_of(all.begin(), all.end(), [&](auto& one) {
          return one.address == told;
        }))
      all.push_back({told, 0, false});
  return all;
}

inspection::LogReport ask_log_status(const tool_settings& settings,
                                     const std::vector<known_master>& masters) {
  std::vector<node_address> addresses;
  for (auto& one : masters)
    addresses.push_back(one.address);
  session::ToolRequest request;
  request.mutable_get_log_status();
  auto answers = cluster_client::ask_each(addresses, request, settings.timeout);
  inspection::LogReport logs;
  std::set<std::string> seen;
  for (size_t i = 0; i < answers.size(); ++i) {
    if (answers[i] && !seen.insert(answers[i]->log_status().uid()).second)
      continue;
    auto& copy = *logs.add_logs();
    copy.set_where(to_string(masters[i].address));
    if (answers[i]) {
      copy.mutable_status()->Swap(answers[i]->mutable_log_status());
      copy.set_role(role_of(copy.status(), masters[i]));
    } else {
      copy.set_problem(text_of(answers[i].error()));
      if (masters[i].number != 0)
        copy.mutable_status()->set_number(masters[i].number);
      copy.set_role("no answer");
    }
  }
  add_lag(logs);
  return logs;
}

} // namespace agora
