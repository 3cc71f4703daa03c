// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/tool_desk.hpp"
#include "runtime/base/words.hpp"

#include <set>

namespace agora {

// The handlers of tool_desk for the retained volumes of tenants.

namespace {

constexpr int listed_retained_limit = 1'000;

std::string name_of_retained(const disk_quota_table::retained_volume& one) {
  return one.agent->id.text() + "/" + one.use->retained();
}

} // namespace

void tool_desk::get_retained(session_number session,
                             const session::ToolRequest& request) {
  auto& out = *context_.out.to_tool(session, request.id()).mutable_retained();
  for (const auto& one : context_.disk_quota.retained(
         context_.state, request.get_retained().role())) {
    if (out.volumes_size() == listed_retained_limit)
      break;
    auto& shown = *out.add_volumes();
    shown.set_name(name_of_retained(one));
    shown.set_role(one.use->role());
    shown.set_hostname(one.agent->hostname);
    shown.set_bytes(one.use->bytes());
  }
}

void tool_desk::purge_retained(session_number session,
                               const session::ToolRequest& request) {
  const auto& query = request.purge_retained();
  std::set<std::string> names{query.names().begin(), query.names().end()};
  disk_quota_table::uses_by_agent orders;
  for (const auto& one :
       context_.disk_quota.retained(context_.state, query.role()))
    if (names.erase(name_of_retained(one)) > 0)
      *orders[one.agent->id].add_uses() = *one.use;
  if (orders.empty() || !names.empty())
    return failed(
      session, request.id(),
      fail(errc::not_found,
           "role " + quoted_excerpt(query.role()) + " has no retained volume"
             + (names.empty() ? "" : " " + quoted_excerpt(*names.begin()))));
  std::string away;
  for (auto& [agent, order] : orders) {
    if (auto to = context_.agents.session_of(agent)) {
      context_.disk_quota.note_purge(agent, *to, order);
      if (auto entry = context_.disk_quota.take_entry(context_.state, agent))
        context_.out.propose(std::move(*entry));
      *context_.out.to_agent(*to).mutable_reclaim_disk() = std::move(order);
    } else {
      away = agent.text();
    }
  }
  if (!away.empty())
    return failed(session, request.id(),
                  fail(errc::conflict,
                       "only volumes on connected agents were purged; those on "
                         + away
                         + " count until it returns, or until `agora gone`"));
  context_.out.to_tool(session, request.id()).mutable_done();
}

} // namespace agora
