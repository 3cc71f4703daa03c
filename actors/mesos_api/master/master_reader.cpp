// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/master_reader.hpp"

#include "storage/log/log_snapshot.hpp"

namespace agora::mesos {

using session::ToolRequest;
using session::ToolResponse;

result<session::MasterList> master_reader::masters() {
  auto response = ask(&ToolRequest::mutable_get_masters);
  if (!response)
    return std::move(response.error());
  return response->masters();
}

result<session::FrameworkList> master_reader::frameworks() {
  session::GetFrameworks query;
  query.set_ended(true);
  query.set_without_usage(true);
  return list(&ToolRequest::mutable_get_frameworks, query,
              &ToolResponse::mutable_frameworks);
}

result<session::FrameworkList> master_reader::frameworks_with_metrics() {
  session::GetFrameworks query;
  query.set_with_metrics(true);
  query.set_without_usage(true);
  return list(&ToolRequest::mutable_get_frameworks, query,
              &ToolResponse::mutable_frameworks);
}

result<session::RoleList> master_reader::roles() {
  return list(&ToolRequest::mutable_get_roles, {},
              &ToolResponse::mutable_roles);
}

result<session::OfferList> master_reader::offers() {
  return list(&ToolRequest::mutable_get_offers, {},
              &ToolResponse::mutable_offers);
}

result<session::AgentList> master_reader::agents(const std::string& only) {
  session::GetAgents query;
  query.set_detailed(true);
  if (!only.empty())
    query.add_only()->set_value(only);
  return list(&ToolRequest::mutable_get_agents, query,
              &ToolResponse::mutable_agents);
}

result<stored_tasks> master_reader::freeze() {
  // Any read proves that this master leads, and has applied what is committed.
  if (auto proof = ask(&ToolRequest::mutable_get_machines); !proof)
    return std::move(proof.error());
  std::optional<result<stored_tasks>> frozen;
  const caf::scoped_actor self{*node_.system, true};
  self->request(node_.log, std::chrono::seconds{20}, freeze_state{})
    .receive(
      [&](frozen_state& state) {
        frozen.emplace(
          stored_tasks{std::bind_front(&log_snapshot::scan, state.records),
                       state.records->mark().last.index});
      },
      [&](const caf::error& reason) {
        frozen.emplace(
          fail(errc::timeout, "no snapshot of the state: " + text_of(reason)));
      });
  auto tasks = frozen.value_or(fail(errc::timeout, "no snapshot of the state"));
  if (tasks && !sees_values_)
    tasks->hide_values();
  if (!tasks || !is_tenant_)
    return tasks;
  auto visible = frameworks();
  if (!visible)
    return visible.error();
  std::set<std::string> ids;
  for (const auto& one : visible->frameworks())
    ids.insert(one.info().id().value());
  tasks->restrict_to(std::move(ids));
  return tasks;
}

result<cluster_view> master_reader::view(bool with_agents) {
  auto tasks = freeze();
  if (!tasks)
    return std::move(tasks.error());
  auto all_frameworks = frameworks();
  if (!all_frameworks)
    return std::move(all_frameworks.error());
  if (auto bad = tasks->undo_later_ends(*all_frameworks))
    return bad;
  auto all_agents
    = with_agents ? agents() : result<session::AgentList>{session::AgentList{}};
  if (!all_agents)
    return std::move(all_agents.error());
  auto all_offers = offers();
  if (!all_offers)
    return std::move(all_offers.error());
  cluster_view made{std::move(*tasks), std::move(*all_frameworks),
                    std::move(*all_agents)};
  for (auto& summary : *all_offers->mutable_offers())
    made.offers[summary.offer().framework_id().value()].emplace_back().Swap(
      summary.mutable_offer());
  return made;
}

} // namespace agora::mesos
