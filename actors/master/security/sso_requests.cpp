// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/access/launch_access.hpp"
#include "actors/master/access/login_planner.hpp"
#include "actors/master/security/security_requests.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/sso_clients.hpp"
#include "runtime/security/sso_rules.hpp"
#include "storage/cluster/access/login_rules.hpp"

#include <algorithm>

namespace agora {

namespace {

status check_sso_text(const std::string& what, const std::string& text) {
  if (text.empty() || text.size() > 1024 || printable(text) != text)
    return fail(errc::invalid_argument,
                what + " must be one line of 1 to 1024 bytes");
  return {};
}

status check_sso_client(const session::SsoProvider& provider, sso_flow flow) {
  auto client = registration_for(provider, flow);
  if (auto bad = check_sso_text("the client id", client.id))
    return bad;
  // Of two clients, one may be public.
  auto is_public = has_device_client(provider) ? client.secret.empty()
                                               : !provider.has_client_secret();
  return is_public ? status{}
                   : check_sso_text("the client secret", client.secret);
}

status check_sso_provider(const session::SsoProvider& provider) {
  const auto& issuer = provider.issuer();
  if (!is_provider_url(issuer) || issuer.find('?') != std::string::npos
      || issuer.find("/.well-known/") != std::string::npos)
    return fail(errc::invalid_argument,
                "the issuer must be an https URL, without a query and without "
                "/.well-known/openid-configuration");
  if (const std::chrono::nanoseconds ttl{provider.ttl_ns()};
      ttl < std::chrono::seconds{1} || ttl > std::chrono::hours{24})
    return fail(errc::invalid_argument, "the ttl must be from 1s to 24h");
  if (std::ranges::count(split_words(provider.scopes()), "openid") == 0)
    return fail(errc::invalid_argument, "the scopes must include openid");
  if (provider.ca().size() > secret_bytes_limit)
    return fail(errc::too_large, "the provider's CA has at most 64 KiB");
  for (const auto& bad :
       {check_sso_client(provider, sso_flow::browser),
        check_sso_client(provider, sso_flow::device),
        check_sso_text("the scopes", provider.scopes()),
        check_sso_text("the groups claim", provider.groups_claim()),
        provider.has_name_claim()
          ? check_sso_text("the name claim", provider.name_claim())
          : status{}})
    if (bad)
      return bad;
  return {};
}

status check_sso_grant(const session::SsoGrant& grant,
                       const access_table& access) {
  if (!grant.has_level())
    return access.find(access_keys::sso_grants, grant_name(grant)) != nullptr
             ? status{}
             : fail(errc::not_found,
                    quoted_excerpt(grant.group()) + " has no grant for "
                      + (grant.role().empty() ? "the whole cluster"
                                              : quoted_excerpt(grant.role())));
  if (rank_of(grant.level()) == 0)
    return fail(errc::invalid_argument,
                "a group's level is admin, operator or viewer");
  // The root framework has the role *.
  if ((grant.level() == session::Principal::ADMIN && !grant.role().empty())
      || (grant.level() == session::Principal::OPERATOR && grant.role() == "*"))
    return fail(errc::invalid_argument, "the level " + name_of(grant.level())
                                          + " cannot be limited to the role "
                                          + quoted_excerpt(grant.role()));
  auto bad = check_sso_text("the group", grant.group());
  return bad || grant.role().empty() ? bad : check_role_path(grant.role());
}

} // namespace

status set_sso_provider(const operator_call& call) {
  if (auto bad = call.check_secure())
    return bad;
  const auto& wanted = call.request.set_sso_provider();
  cluster::AccessChanged change;
  if (!wanted.has_issuer()) {
    if (call.context.state.access().find(access_keys::sso_provider) == nullptr)
      return fail(errc::not_found, "single sign-on is not set up");
    change.mutable_erase()->mutable_sso_provider();
    return propose_access(call, std::move(change));
  }
  if (auto bad = check_sso_provider(wanted))
    return bad;
  auto& provider = *change.add_put()->mutable_sso_provider() = wanted;
  provider.clear_client_secret();
  provider.set_is_confidential(wanted.has_client_secret());
  if (wanted.has_client_secret()) {
    auto& secret = *change.add_put()->mutable_secret();
    secret.set_role(sso_secret_role);
    secret.set_name(sso_secret_name);
    secret.set_sealed(call.context.settings.authority->key().seal(
      secret_context(secret.role(), secret.name()), wanted.client_secret()));
  }
  return propose_access(call, std::move(change));
}

status set_sso_grant(const operator_call& call) {
  if (auto bad = call.check_secure())
    return bad;
  const auto& grant = call.request.set_sso_grant();
  if (auto bad = check_sso_grant(grant, call.context.state.access()))
    return bad;
  cluster::AccessChanged change;
  *(grant.has_level() ? change.add_put() : change.mutable_erase())
     ->mutable_sso_grant()
    = grant;
  return propose_access(call, std::move(change));
}

status get_sso_client(const operator_call& call) {
  if (auto bad = call.check_secure())
    return bad;
  const auto& access = call.context.state.access();
  const auto* stored = access.find(access_keys::sso_provider);
  if (stored == nullptr)
    return fail(errc::not_found,
                "single sign-on is not set up; see `agora sso set`");
  auto record = *stored;
  if (const auto* secret
      = access.find_secret(sso_secret_role, sso_secret_name)) {
    auto value = call.context.settings.authority->key().unseal(
      secret_context(secret->role(), secret->name()), secret->sealed());
    if (!value)
      return fail(errc::conflict, "the client secret cannot be "
                                  "decrypted; repeat `agora sso set`");
    record.mutable_sso_provider()->set_client_secret(*value);
  }
  auto& out = *call.answer().mutable_access();
  *out.add_records() = std::move(record);
  // ID tokens from before older revocations are refused for their age.
  auto since = to_nanoseconds(call.context.wall - std::chrono::hours{1});
  for (const auto& [key, revocation] :
       access.range(std::string{access_keys::revoked} + revoked_person_prefix))
    if (revocation.at_ns() > since)
      *out.add_records() = revocation;
  return {};
}

status create_login(const operator_call& call) {
  const auto& person = call.request.create_login();
  auto plan
    = plan_login(person, call.context.state.access(), call.context.wall);
  if (!plan)
    return plan.error();
  auto who = plan->stored.principal();
  who.set_address(person.address());
  cluster::Entry entry;
  *entry.mutable_access_changed()->add_put()->mutable_token() = plan->stored;
  *entry.mutable_audit() = make_audit_record(
    who, "login", "subject " + person.subject(), who.role());
  call.context.out.propose(
    std::move(entry),
    proposed_for_tool{call.session, call.request.id(),
                      std::make_shared<session::TokenInfo>(plan->answer)});
  return {};
}

status end_login(const operator_call& call) {
  auto who = call.context.principal_of(call.session);
  const auto* stored
    = who ? call.context.state.access().find(access_keys::tokens, who->id())
          : nullptr;
  // A tenant's scheduler must not log out those whose tickets it gets.
  if (stored == nullptr
      || !is_token_of_login(stored->token(), call.request.end_login()))
    return fail(errc::invalid_argument,
                "this is not the token of a login by single sign-on");
  cluster::AccessChanged change;
  change.mutable_erase()->mutable_token()->mutable_principal()->set_id(
    who->id());
  if (const auto& id_token = stored->token().login().id_token();
      !id_token.empty())
    change.add_put()->set_revoked(logout_name(id_token));
  return propose_access(call, std::move(change));
}

} // namespace agora
