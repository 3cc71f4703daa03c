// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/own_view.hpp"

#include "actors/master/operator/tool_listings.hpp"

#include <utility>

namespace agora {

result<session::ToolResponse> own_view(const session::ToolRequest& asked,
                                       const cluster_state& state,
                                       uint64_t applied_index,
                                       const master_settings& settings) {
  using wire = session::ToolRequest;
  if (state.cluster_id().empty())
    return fail(errc::conflict, "this master knows of no cluster yet");
  tool_listings lists{state, settings, applied_index};
  session::ToolResponse out;
  switch (asked.request_case()) {
    case wire::kGetStatus:
      lists.status(*out.mutable_status());
      break;
    case wire::kGetAgents:
      lists.agents(asked.get_agents(), *out.mutable_agents());
      break;
    case wire::kGetFrameworks:
      lists.frameworks(asked.get_frameworks(), lists.logged_shares(),
                       *out.mutable_frameworks());
      break;
    case wire::kGetRoles:
      lists.roles(asked.get_roles(), lists.logged_shares(),
                  *out.mutable_roles());
      break;
    case wire::kGetTasks:
      lists.tasks(asked.get_tasks(), *out.mutable_tasks());
      break;
    case wire::kGetFrameworkState: {
      auto list = lists.framework_state(asked.get_framework_state());
      if (!list)
        return std::move(list.error());
      *out.mutable_framework_state() = std::move(*list);
      break;
    }
    default:
      return fail(errc::conflict,
                  "offers and orphans are in no log: only a master that leads "
                  "knows of them");
  }
  auto& stands = *out.mutable_own_view();
  stands.set_applied_index(applied_index);
  stands.set_last_proposed_ns(state.last_proposed_ns());
  return out;
}

} // namespace agora
