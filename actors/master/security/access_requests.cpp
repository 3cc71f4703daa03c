// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/certificate_rules.hpp"
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/rotation/rotation_handler.hpp"
#include "actors/master/security/backup_target.hpp"
#include "actors/master/security/security_requests.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/contract/guarded_changes.hpp"
#include "runtime/contract/secret_references.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/project_access.hpp"
#include "runtime/security/sso_rules.hpp"
#include "storage/cluster/access/channel_role.hpp"
#include "storage/cluster/access/secret_versions.hpp"

namespace agora {

namespace {

using session::Principal;

status bad_request(std::string text) {
  return fail(errc::invalid_argument, std::move(text));
}

/// A project sees the names of its secrets, and those of the repositories,
/// which its apps name in `backup.to`.
bool is_listed_for(const project_scope& project,
                   const session::AccessRecord& record) {
  const auto& name = record.secret().name();
  return !project
         || (record.has_secret() && project.has_role(record.secret().role())
             && (project.may_use_secret(name)
                 || name.starts_with(backup_jobs::secret_prefix)));
}

/// Without its token, a scheduler or a balancer stops, and nothing says why.
status check_not_of_node(const Principal& holder) {
  auto node = node_of_token(holder);
  if (node.empty())
    return {};
  return fail(
    errc::conflict,
    holder.name() + " is the cluster's own token, and `agorad " + node
      + "` stops working without it. If it has leaked or its machine "
        "is gone, use `agora token revoke --force`; repeating `agorad "
        "init` or `join` on that machine then makes a new one");
}

} // namespace

status check_new_token(const session::CreateToken& wanted) {
  constexpr std::chrono::years longest{100};
  auto level = wanted.level();
  auto takes_role = level == Principal::OPERATOR || level == Principal::VIEWER
                    || level == Principal::METRICS
                    || level == Principal::BALANCER;
  if (!takes_role && level != Principal::ADMIN && level != Principal::JOIN_AGENT
      && level != Principal::JOIN_MASTER)
    return bad_request("no token has the level " + name_of(level));
  if (!takes_role && !wanted.role().empty())
    return bad_request("a token of the level " + name_of(level)
                       + " cannot be limited to a role");
  if (level == Principal::OPERATOR && wanted.role() == "*")
    return bad_request("an operator cannot be limited to the role *, which the "
                       "root framework has");
  if (wanted.has_project() && level != Principal::OPERATOR
      && level != Principal::VIEWER)
    return bad_request(
      "only an operator or a viewer can be limited to a project");
  if (wanted.has_project() && wanted.role() == "*")
    return bad_request("a project of the root has no role; leave it out");
  if (auto bad
      = wanted.has_project() ? validate_project(wanted.project()) : status{})
    return bad;
  if (!wanted.name().empty() && !is_token(wanted.name(), "._-@/", 128))
    return bad_request(
      "a token's name has up to 128 letters, digits and ._-@/");
  if (wanted.has_ttl_ns()
      && (wanted.ttl_ns() <= 0
          || std::chrono::nanoseconds{wanted.ttl_ns()} > longest))
    return bad_request("the ttl must be above 0, and at most 100 years");
  return wanted.role().empty() ? status{} : check_role_path(wanted.role());
}

void put_token(cluster::AccessChanged& change, const Principal& claims,
               const std::string& token) {
  auto& stored = *change.add_put()->mutable_token();
  *stored.mutable_principal() = claims;
  stored.set_hash(sha256_of(token));
}

std::string sign_with_addresses(const master_context& context,
                                Principal claims) {
  claims.mutable_hosts()->Assign(context.master_addresses.begin(),
                                 context.master_addresses.end());
  return sign_token(context.settings.authority->key().token_key(), claims);
}

status propose_access(const operator_call& call, cluster::AccessChanged change,
                      std::shared_ptr<const session::TokenInfo> token) {
  if (auto bad = call.context.state.access().check(change))
    return bad;
  cluster::Entry entry;
  *entry.mutable_access_changed() = std::move(change);
  auto why = call.why();
  why.token = std::move(token);
  call.context.out.propose(std::move(entry), std::move(why));
  return {};
}

void begin_security(master_context& context, const applied_entry& what) {
  if (what.rejected || what.what != cluster::Entry::kTermStarted)
    return;
  const auto& authority = context.settings.authority;
  if (!authority || context.state.access().find(access_keys::key) != nullptr)
    return;
  auto token = authority->key().first_admin_token();
  Principal admin;
  admin.set_level(Principal::ADMIN);
  admin.set_name("admin");
  admin.set_id(id_of_stored_token(token).value_or(""));
  admin.set_is_stored(true);
  cluster::Entry entry;
  entry.mutable_access_changed()->add_put()->set_key(
    authority->key().fingerprint());
  put_token(*entry.mutable_access_changed(), admin, token);
  context.out.propose(std::move(entry));
}

status create_token(const operator_call& call) {
  if (auto bad = call.check_secure())
    return bad;
  const auto& wanted = call.request.create_token();
  if (auto bad = check_new_token(wanted))
    return bad;
  auto info = std::make_shared<session::TokenInfo>();
  auto& claims = *info->mutable_principal();
  auto joins = wanted.level() == Principal::JOIN_AGENT
               || wanted.level() == Principal::JOIN_MASTER;
  if (joins) {
    claims = make_join_claims(
      wanted.level(), call.context.settings.authority->ca_fingerprint(),
      call.context.wall + cluster_authority::join_token_ttl);
  } else {
    claims.set_level(wanted.level());
    claims.set_id(make_token_id(call.context.wall));
    claims.set_role(wanted.role());
    if (wanted.has_project())
      claims.set_project(wanted.project());
    claims.set_is_stored(true);
  }
  auto default_name
    = wanted.role().empty() ? name_of(wanted.level()) : wanted.role();
  claims.set_name(wanted.name().empty() ? default_name : wanted.name());
  if (wanted.has_ttl_ns())
    claims.set_expires_ns(to_nanoseconds(call.context.wall) + wanted.ttl_ns());
  info->set_token(joins ? sign_with_addresses(call.context, claims)
                        : make_stored_token(claims.id(), secure_random(32)));
  cluster::AccessChanged change;
  put_token(change, claims, info->token());
  return propose_access(call, std::move(change), info);
}

status revoke_credential(const operator_call& call) {
  if (auto bad = call.check_secure())
    return bad;
  auto is_forced = call.request.revoke().starts_with(forced_mark);
  auto name = without_mark(call.request.revoke());
  const auto& access = call.context.state.access();
  // Any name can be revoked, so a mistyped id would pass for a revocation.
  if (constexpr std::string_view listed = "token:";
      name.starts_with(listed)
      && access.find(access_keys::tokens, name.erase(0, listed.size()))
           == nullptr)
    return fail(errc::not_found,
                "there is no token with the id " + quoted_excerpt(name));
  cluster::AccessChanged change;
  change.add_put()->set_revoked(name);
  auto bad = is_token(name, "._-", 64)
               ? status{}
               : bad_request(quoted_excerpt(name)
                             + " is no id of a token and no name of a node");
  if (const auto* stored = access.find(access_keys::tokens, name)) {
    *change.mutable_erase() = *stored;
    if (stored->token().has_login())
      change.add_put()->set_revoked(revoked_person_prefix
                                    + stored->token().login().subject());
    if (!is_forced)
      bad = check_not_of_node(stored->token().principal());
    auto is_lasting_admin = [](const auto& entry) {
      const auto& holder = entry.second.token().principal();
      return holder.level() == Principal::ADMIN && !holder.has_expires_ns();
    };
    if (is_lasting_admin(std::pair{0, *stored})
        && std::ranges::count_if(access.range(access_keys::tokens),
                                 is_lasting_admin)
             == 1)
      bad = fail(errc::conflict, "this is the last administrator's token that "
                                 "does not expire; create another one first");
  }
  if (!bad)
    bad = revoke_of_tasks(call.context, name, change);
  return bad ? bad : propose_access(call, std::move(change));
}

status check_token(const operator_call& call) {
  if (auto bad = call.check_secure())
    return bad;
  auto who = call.context.principal_of(call.session);
  auto info = call.context.settings.authority->check(
    *who, call.request.check_token(), call.context.wall);
  if (!info)
    return info.error();
  if (call.request.check_token().has_keys()) {
    auto update = rotation_handler{call.context}.take_report(
      *who, call.request.check_token().keys());
    if (!update)
      return update.error();
    *info->mutable_keys() = std::move(*update);
  }
  *call.answer().mutable_token() = std::move(*info);
  return {};
}

status append_audit(const operator_call& call) {
  constexpr int records_limit = 1'024;
  if (auto bad = call.check_secure())
    return bad;
  auto who = call.context.principal_of(call.session);
  if (call.request.append_audit().records_size() > records_limit)
    return fail(errc::too_large, "there are too many audit records");
  cluster::AccessChanged change;
  for (const auto& given : call.request.append_audit().records()) {
    auto& record = *change.add_put()->mutable_audit() = given.audit();
    record.set_reporter(who->name());
    if (!is_within_role(record.role(), who->role()))
      record.set_role(who->role());
    limit_audit_record(record);
  }
  return propose_access(call, std::move(change));
}

status list_access(const operator_call& call) {
  auto works_without_security
    = call.request.has_get_policies()
      || (call.request.has_get_secrets() && call.context.settings.secrets_key);
  if (auto bad = call.check_secure(); bad && !works_without_security)
    return bad;
  auto [prefix, query]
    = std::pair{access_keys::audit, call.request.get_audit()};
  if (call.request.has_get_tokens())
    std::tie(prefix, query)
      = std::pair{access_keys::tokens, call.request.get_tokens()};
  else if (call.request.has_get_sso())
    std::tie(prefix, query)
      = std::pair{access_keys::sso, call.request.get_sso()};
  else if (call.request.has_get_secrets())
    std::tie(prefix, query)
      = std::pair{access_keys::secrets, call.request.get_secrets()};
  else if (call.request.has_get_policies())
    std::tie(prefix, query)
      = std::pair{access_keys::policies, call.request.get_policies()};
  const auto& access = call.context.state.access();
  auto project = project_of(call.context.principal_of(call.session));
  auto& out = *call.answer().mutable_access();
  size_t bytes = 0;
  for (const auto& [key, record] : access.range(prefix, query.after())) {
    // Only one of these is set.
    auto role = record.token().principal().role() + record.secret().role()
                + record.policy().role() + record.audit().role()
                + record.sso_grant().role();
    for (const auto& grant : record.token().login().grants())
      if (is_within_role(grant.role(), query.role()))
        role = grant.role();
    if (record.has_sso_provider())
      role = query.role();
    if (!is_within_role(role, query.role())
        && !(record.has_policy() && is_within_role(query.role(), role)))
      continue;
    if (record.secret().role() == https::secret_role
        || role == backup_target_role || role.starts_with(channel_role("")))
      continue;
    if (!is_listed_for(project, record))
      continue;
    // get_credentials lists certificates.
    if (record.token().principal().level() == Principal::MASTER)
      continue;
    // A secret is listed once, however many versions it has.
    const std::string secret{secret_of(record.secret().name())};
    if (record.has_secret() && newest_secret(access, role, secret) != &record)
      continue;
    auto& shown = *out.add_records() = record;
    if (shown.has_token())
      shown.mutable_token()->clear_hash();
    if (shown.has_secret()) {
      shown.mutable_secret()->set_name(secret);
      shown.mutable_secret()->clear_sealed();
    }
    if ((bytes += shown.ByteSizeLong())
        > call.context.settings.query_bytes_limit) {
      out.set_next(key);
      break;
    }
  }
  return {};
}

} // namespace agora
