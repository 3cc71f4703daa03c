// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/credential_listing.hpp"
#include "actors/master/security/security_requests.hpp"
#include "actors/master/tasks/executor_shutdown.hpp"
#include "runtime/resources/role_name.hpp"

namespace agora {

status get_credentials(const operator_call& call) {
  if (auto bad = call.check_secure())
    return bad;
  const auto& query = call.request.get_credentials();
  auto& out = *call.answer().mutable_access();
  size_t bytes = 0;
  for (const auto& [id, one] : list_credentials(call.context.state)) {
    if (id <= query.after() || !is_within_role(one.holder.role(), query.role()))
      continue;
    auto& shown = *out.add_records();
    *shown.mutable_token()->mutable_principal() = one.holder;
    if (one.at_ns != 0)
      shown.set_at_ns(one.at_ns);
    if ((bytes += shown.ByteSizeLong())
        > call.context.settings.query_bytes_limit) {
      out.set_next(id);
      break;
    }
  }
  return {};
}

status record_credential(const operator_call& call) {
  if (auto bad = call.check_secure())
    return bad;
  const auto& given = call.request.record_credential();
  const auto& access = call.context.state.access();
  // A master may have been started with other hosts.
  if (const auto* known = access.find(access_keys::tokens, given.id());
      (known != nullptr
       && known->token().principal().level() != session::Principal::MASTER)
      || access.find(access_keys::revoked, given.id()) != nullptr)
    return fail(errc::already_exists, "the credential is known");
  cluster::AccessChanged change;
  // Without a hash, the record makes no token valid.
  auto& holder = *change.add_put()->mutable_token()->mutable_principal()
    = given;
  holder.clear_nonce();
  if (auto who = call.context.principal_of(call.session);
      who && who->id() == given.id())
    holder.set_address(who->address());
  // `agorad local` makes a join token at each start, so they would pile up.
  for (const auto& [key, record] : access.range(access_keys::tokens))
    if (const auto& old = record.token().principal();
        !record.token().has_hash() && old.has_expires_ns()
        && old.expires_ns() <= to_nanoseconds(call.context.wall))
      *change.mutable_erase() = record;
  return propose_access(call, std::move(change));
}

status revoke_of_tasks(master_context& context, const std::string& name,
                       cluster::AccessChanged& change) {
  auto running = list_task_credentials(context.state);
  // They must stay revoked if the agent returns with a new certificate.
  for (const auto& [id, one] : running)
    if (one.executor == nullptr && one.agent->node == name)
      change.add_put()->set_revoked(id);
  auto found = running.find(name);
  const auto* executor
    = found != running.end() ? found->second.executor : nullptr;
  if (executor == nullptr)
    return {};
  auto agent = context.agents.session_of(executor->agent->id);
  if (!agent)
    return fail(errc::conflict, "the executor's agent is not connected");
  // Its token is bound to its container. A successor has the same id.
  change.Clear();
  const shutdown_order order{executor->agent->id, executor->key(), true};
  // The order is sent ahead of waiting launches, and logged in case it is lost.
  context.out.to_agent(*agent) = order.message();
  propose_shutdown(context, order);
  return {};
}

} // namespace agora
