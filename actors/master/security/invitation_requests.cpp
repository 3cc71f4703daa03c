// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// An invitation is a signed token with no rights, and a record that describes
// the token to be had for it. The record has no hash, so it admits nobody.
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/access/cluster_name.hpp"
#include "actors/master/security/security_requests.hpp"
#include "runtime/security/crypto.hpp"

namespace agora {

namespace {

constexpr const char* invitation_prefix = "invite-";
constexpr std::chrono::nanoseconds invited_login_ttl = std::chrono::days{365};

/// Unused invitations would otherwise fill the table of tokens.
void erase_lapsed_invitation(const master_context& context,
                             cluster::AccessChanged& change) {
  auto oldest
    = to_nanoseconds(context.wall - cluster_authority::join_token_ttl);
  for (const auto& [key, record] :
       context.state.access().range(access_keys::tokens))
    if (record.token().principal().id().starts_with(invitation_prefix)
        && record.at_ns() < oldest)
      *change.mutable_erase() = record;
}

} // namespace

status create_invitation(const operator_call& call) {
  using session::Principal;
  if (auto bad = call.check_secure())
    return bad;
  const auto& wanted = call.request.create_invitation();
  if (auto bad = check_new_token(wanted))
    return bad;
  if (wanted.level() == Principal::JOIN_AGENT
      || wanted.level() == Principal::JOIN_MASTER)
    return fail(errc::invalid_argument,
                "an invitation cannot be for a join token");
  const auto& context = call.context;
  auto info = std::make_shared<session::TokenInfo>();
  auto& granted = *info->mutable_principal();
  granted.set_level(wanted.level());
  granted.set_role(wanted.role());
  if (wanted.has_project())
    granted.set_project(wanted.project());
  granted.set_id(invitation_prefix + encode_hex(secure_random(8)));
  granted.set_name(wanted.name());
  if (wanted.name().empty())
    granted.set_name(wanted.role().empty() ? name_of(wanted.level())
                                           : wanted.role());
  granted.set_expires_ns(
    to_nanoseconds(context.wall)
    + (wanted.has_ttl_ns() ? wanted.ttl_ns() : invited_login_ttl.count()));

  auto claims = make_join_claims(
    Principal::INVITED, context.settings.authority->ca_fingerprint(),
    context.wall + cluster_authority::join_token_ttl);
  claims.set_id(granted.id());
  claims.set_expires_ns(std::min(claims.expires_ns(), granted.expires_ns()));

  cluster::AccessChanged change;
  *change.add_put()->mutable_token()->mutable_principal() = granted;
  // The record lacks the URL, or the token made from it would have it too.
  if (auto name
      = cluster_name(context.state.access(), context.settings.authority->key());
      !name.empty()) {
    claims.set_url("https://" + name);
    granted.set_url(claims.url());
  }
  info->set_token(sign_with_addresses(context, claims));
  erase_lapsed_invitation(context, change);
  return propose_access(call, std::move(change), info);
}

status accept_invitation(const operator_call& call) {
  if (auto bad = call.check_secure())
    return bad;
  auto who = call.context.principal_of(call.session);
  if (who->level() != session::Principal::INVITED)
    return fail(errc::permission_denied, "this token is no invitation");
  const auto* record
    = call.context.state.access().find(access_keys::tokens, who->id());
  if (record == nullptr)
    return fail(errc::not_found, "this invitation has been used");
  auto info = std::make_shared<session::TokenInfo>();
  auto& claims = *info->mutable_principal() = record->token().principal();
  claims.set_id(make_token_id(call.context.wall));
  claims.set_is_stored(true);
  info->set_token(make_stored_token(claims.id(), secure_random(32)));
  info->mutable_keys()->set_ca(call.context.settings.authority->trusted());
  // Of two uses at once, the log rejects the second: its record is gone.
  cluster::AccessChanged change;
  *change.mutable_erase() = *record;
  put_token(change, claims, info->token());
  return propose_access(call, std::move(change), info);
}

} // namespace agora
