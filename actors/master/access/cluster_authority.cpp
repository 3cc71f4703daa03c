// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/cluster_authority.hpp"

#include "actors/master/access/cluster_name.hpp"
#include "actors/master/access/host_rules.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/openssl_handles.hpp"
#include "runtime/security/project_access.hpp"

namespace agora {

namespace {

using session::Principal;

constexpr std::chrono::hours ticket_ttl{1};

/// A tenant must not get a certificate with which it could pose as a master.
status check_server_hosts(const Principal& who,
                          const session::IssueCertificate& request,
                          const cluster_state& state) {
  if (!authorize(&who, permission::operate))
    return {};
  const auto* task = scheduler_task_of(who, state);
  auto agent_host = task != nullptr ? task->agent->hostname : "";
  for (const auto& host : request.hosts())
    if (host != who.address() && host != agent_host
        && !(host == "localhost" && who.address() == "127.0.0.1"))
      return fail(
        errc::permission_denied,
        "only an operator of the whole cluster gets a certificate for "
          + quoted_excerpt(host) + "; this client's address is "
          + who.address());
  return {};
}

/// With the node's id, it ends when the node is revoked.
Principal image_ticket_claims(const Principal& node, wall_time now) {
  Principal claims;
  claims.set_level(Principal::METRICS);
  claims.set_name(name_of(node.level()));
  claims.set_role(image_ticket_role);
  claims.set_id(node.id());
  claims.set_expires_ns(to_nanoseconds(now + ticket_ttl));
  return claims;
}

} // namespace

Principal make_join_claims(Principal::Level level, std::string ca_fingerprint,
                           wall_time until) {
  Principal claims;
  claims.set_level(level);
  claims.set_id("join-" + encode_hex(secure_random(4)));
  claims.set_expires_ns(to_nanoseconds(until));
  claims.set_ca_fingerprint(std::move(ca_fingerprint));
  return claims;
}

std::string node_name_for(std::string_view kind, std::string_view public_key) {
  return std::string{kind} + "-"
         + encode_hex(sha256_of(public_key).substr(0, 12));
}

void cluster_authority::publish(credential_table table) {
  table.note_ended_tokens(*this->table());
  auto made = std::make_shared<const credential_table>(std::move(table));
  const std::lock_guard guard{mutex_};
  table_.swap(made);
}

std::shared_ptr<const credential_table> cluster_authority::table() const {
  const std::lock_guard guard{mutex_};
  return table_;
}

std::string cluster_authority::trusted() const {
  auto own = keys_.authorities();
  return without_superseded(tls_ ? tls_->material().ca : "", own) + own;
}

bool cluster_authority::has_retired_ca(const Principal& who) const {
  auto is_its_own = [&](const x509_ptr& ca) {
    return fingerprint_of(ca.get()) == who.ca_fingerprint();
  };
  return !who.ca_fingerprint().empty() && !key().retired().empty()
         && std::ranges::none_of(read_certificates(trusted()), is_its_own);
}

result<Principal> cluster_authority::check_token(std::string_view token,
                                                 std::string_view audience,
                                                 wall_time now) const {
  auto signer = keys_.key_for(token);
  if (!signer)
    return signer.error();
  return table()->check_token(**signer, token, audience, now);
}

std::string cluster_authority::sign(Principal claims) const {
  claims.clear_address();
  claims.clear_is_local();
  claims.clear_users();
  return sign_token(key().token_key(), claims);
}

result<session::TokenInfo>
cluster_authority::identify(const peer_credential& shown, wall_time now) const {
  if (shown.node && shown.node->has_ca_fingerprint()
      && !tls_->trusts(shown.node->ca_fingerprint()))
    return fail(errc::unauthenticated,
                "this session was opened under a CA that is retired");
  auto who = shown.node ? result<Principal>{*shown.node}
                        : check_token(shown.token, {}, now);
  if (!who)
    return who.error();
  if (auto bad = shown.node ? table()->check_claims(*who, now) : status{})
    return bad;
  session::TokenInfo info;
  *info.mutable_principal() = std::move(*who);
  return info;
}

result<session::TokenInfo>
cluster_authority::check(const Principal& asker,
                         const session::CheckToken& request,
                         wall_time now) const {
  auto known = table();
  auto is_agent = asker.level() == Principal::AGENT;
  auto who = request.has_token()
               ? check_token(request.token(), is_agent ? asker.id() : "", now)
               : result<Principal>{asker};
  if (!who)
    return who.error();
  auto project = project_of(&*who);
  if (project && request.has_token() && !request.knows_projects())
    return fail(errc::permission_denied,
                "this node takes no token of a project");
  who->clear_nonce();
  session::TokenInfo info;
  *info.mutable_principal() = *who;
  auto is_of_root = project && project.tenant.empty();
  // The users of all roles would include those of the tenants.
  auto users = known->users_within(is_of_root ? "*" : who->role());
  if (is_of_root)
    users.merge(known->users_within(default_volume_role));
  users.insert(settings_.default_user);
  info.mutable_principal()->mutable_users()->Assign(users.begin(), users.end());
  if (!request.has_ticket_role())
    return info;
  const auto& role = request.ticket_role();
  if (role == image_ticket_role) {
    if (request.has_token()
        || (!is_agent && asker.level() != Principal::MASTER))
      return fail(errc::permission_denied, "only nodes get that ticket");
    info.set_token(sign(image_ticket_claims(asker, now)));
    return info;
  }
  if (auto bad = authorize_in_project(
        &*who,
        who->level() == Principal::BALANCER ? permission::read_catalog
                                            : permission::view_metrics,
        is_within_role(who->role(), role) ? who->role() : role);
      bad || who->level() == Principal::PLAINTEXT)
    return bad ? bad : fail(errc::permission_denied, "a ticket needs a token");
  if (!project && is_within_role(role, who->role()))
    who->set_role(role);
  if (who->level() == Principal::ADMIN)
    who->set_level(Principal::OPERATOR);
  if (who->level() == Principal::OPERATOR && request.ticket_only_views())
    who->set_level(Principal::VIEWER);
  auto until = to_nanoseconds(now + ticket_ttl);
  who->set_expires_ns(who->has_expires_ns() ? std::min(who->expires_ns(), until)
                                            : until);
  info.set_token(sign(std::move(*who)));
  return info;
}

std::string cluster_authority::agent_ticket(Principal who,
                                            const std::string& node) const {
  who.set_audience(node);
  who.clear_nonce();
  return sign(std::move(who));
}

std::map<std::string, std::string>
cluster_authority::scheduler_variables(const cluster_state& state,
                                       const framework_record& child,
                                       const std::string& task) const {
  auto lineage = child.lineage.value_or(v1::Lineage{});
  Principal claims;
  claims.set_level(Principal::OPERATOR);
  claims.set_name("scheduler/" + lineage.path());
  const auto* parent
    = state.find_framework(id_of<framework_id>(lineage.parent_id()));
  // Only a token for the whole cluster can have subscribed with the role "*".
  auto acts_for_cluster = lineage.declaration().role() == cluster_operators_role
                          && !lineage.declaration().has_tenancy()
                          && parent != nullptr && !parent->lineage
                          && std::ranges::count(parent->info.roles(), "*") > 0;
  if (!acts_for_cluster)
    claims.set_role(lineage.declaration().role());
  claims.set_id(scheduler_token_id(child.id.text(), task));
  claims.set_framework_id(child.id.text());
  claims.set_task_id(task);
  claims.set_nonce(secure_random(16));
  return {{token_variable, sign(claims)}, {ca_text_variable, trusted()}};
}

result<session::IssuedCertificate>
cluster_authority::issue(const Principal& who,
                         const session::IssueCertificate& request,
                         const cluster_state& state, wall_time now) const {
  session::IssuedCertificate issued;
  issued.set_ca(trusted());
  if (who.level() == Principal::JOIN_MASTER) {
    issued.set_cluster_key(key().text());
    return issued;
  }
  if (who.level() == Principal::PLAINTEXT)
    return fail(errc::permission_denied, "a certificate needs a token");
  // Its sessions end only a moment after the retirement.
  if (who.level() == Principal::AGENT && has_retired_ca(who))
    return fail(errc::unauthenticated,
                "this session was opened under a CA that is retired");
  auto is_agent
    = who.level() == Principal::AGENT || who.level() == Principal::JOIN_AGENT;
  certificate_terms terms{std::string{is_agent ? agent_unit : server_unit},
                          who.level() == Principal::JOIN_AGENT
                            ? node_name_for("agent", request.public_key())
                            : who.id().substr(0, 64),
                          {request.hosts().begin(), request.hosts().end()},
                          now,
                          now + settings_.certificate_ttl};
  if (state.access().find(access_keys::revoked, terms.name) != nullptr)
    return fail(
      errc::unauthenticated,
      "the certificate of " + terms.name
        + " was revoked; remove WORK_DIR/security to join with a new key");
  if (auto bad = is_agent ? status{} : check_server_hosts(who, request, state))
    return bad;
  // A scheduler gets the host name that its agent has claimed.
  if (auto own = read_certificate(this->certificate());
      authorize(&who, permission::operate))
    terms.hosts = permitted_hosts(who, std::move(terms.hosts), state.access(),
                                  settings_.agent_hosts, own ? own->name : "");
  terms.hosts = without_reserved_hosts(who, std::move(terms.hosts),
                                       cluster_name(state.access(), key()));
  // The relay takes no node's credential.
  if (!is_agent && who.level() != Principal::BALANCER
      && authorize(&who, permission::operate)) {
    const auto* task = scheduler_task_of(who, state);
    terms.hosts
      = without_relay_hosts(std::move(terms.hosts), state.access(),
                            task != nullptr ? task->agent->hostname : "");
  }
  auto certificate
    = issue_certificate(key().text(), request.public_key(), terms);
  if (!certificate)
    return certificate.error();
  issued.set_certificate(std::move(*certificate));
  return issued;
}

} // namespace agora
