// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/actor/master_access.hpp"

#include "actors/master/actor/master_turn.hpp"
#include "actors/master/operator/operator_table.hpp"
#include "actors/master/operator/request_access.hpp"

namespace agora {

void publish_credentials(master_ptr self, bool is_forced) {
  auto& state = self->state;
  const auto& authority = state.settings.authority;
  if (!authority)
    return;
  const auto& cluster = state.cluster();
  auto is_current
    = state.leading && cluster.current_epoch() == state.standing.own_epoch();
  const std::pair version{cluster.credentials_version(), is_current};
  if (std::exchange(state.published_credentials, version) == version
      && !is_forced)
    return;
  if (!authority->keys().follow(cluster.access()))
    return end_node(self, fail(errc::invalid_config,
                               "this master's cluster.key is not the "
                               "cluster's; copy that of another master"));
  authority->publish({cluster, is_current});
  state.settings.guard->recheck(true);
  if (state.settings.follow_secrets)
    state.settings.follow_secrets(is_current ? &cluster : nullptr);
}

status admit_request(master_ptr self, const principal_ptr& who,
                     session::ToolRequest& request) {
  const auto& state = self->state;
  if (!who)
    return {};
  auto refusal = authorize_request(who, request, state.cluster());
  // Masters join before there is a log, and while a cluster is made secure.
  auto is_cut_off
    = !state.leading && state.standing.leader().empty()
      && state.cluster().access().find(access_keys::key) != nullptr
      && !state.settings.guard->options().allows_plaintext;
  if (is_cut_off && !refusal)
    if (auto unsure = authorize_without_leader(*who, request))
      return unsure;
  auto has_no_entry
    = request.has_change_masters() || request.has_compact_log()
      || request.has_issue_certificate() || request.has_purge_retained()
      || (request.has_read_backup() && request.read_backup().backup() == 0)
      || request.resolve_orphan().decision() == session::ResolveOrphan::KILL;
  if (refusal || has_no_entry)
    state.settings.guard->audit(
      audit_of(*who, request, state.cluster(), refusal));
  return refusal;
}

void restrict_responses(master_ptr self, session_number number,
                        std::vector<session::ToolResponse>& responses) {
  const auto& state = self->state;
  auto found = state.sessions.find(number);
  if (found == state.sessions.end() || !found->second.remote.principal())
    return;
  for (auto& response : responses)
    restrict_response(*found->second.remote.principal(), state.cluster(),
                      *state.settings.authority, response);
}

void send_audit(master_ptr self, master_outbox& out) {
  const auto& guard = self->state.settings.guard;
  if (!guard)
    return;
  for (const auto& proposal : out.proposals)
    if (proposal.entry.has_audit())
      log_audit_record(proposal.entry.audit());
  for (const auto& record : out.refusals)
    guard->audit(record);
}

} // namespace agora
