// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/rows/row_parts.hpp"
#include "actors/master/security/security_requests.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/guarded_changes.hpp"

namespace agora::operator_rows {

namespace {

request_target changed_secret(const ToolRequest& request,
                              const cluster_state&) {
  const auto& secret = request.set_secret();
  return {secret.role(), without_mark(secret.name())
                           + (secret.has_value() ? "" : " (removed)")};
}

request_target certified_hosts(const ToolRequest& request,
                               const cluster_state&) {
  const auto& hosts = request.issue_certificate().hosts();
  return {"", join_words({hosts.begin(), hosts.end()})};
}

request_target recorded_credential(const ToolRequest& request,
                                   const cluster_state&) {
  return {"", request.record_credential().id()};
}

request_target sso_issuer(const ToolRequest& request, const cluster_state&) {
  const auto& provider = request.set_sso_provider();
  return {"", provider.has_issuer() ? provider.issuer() : "(removed)"};
}

template <auto Listing>
status default_to_own_role(const access_check& check) {
  if (auto* listing = (check.request.*Listing)(); listing->role().empty())
    listing->set_role(check.who->role());
  return check.for_subject();
}

/// Only a server may ask about another's token.
status authorize_token_check(const access_check& check) {
  return check.request.check_token().has_token()
           ? authorize(check.who, permission::serve)
           : check.for_subject();
}

status own_token(const access_check& check) {
  return check.for_project(!check.request.check_token().has_token());
}

status own_secret(const access_check& check) {
  const auto& secret = check.request.set_secret();
  auto project = project_of(check.who);
  return check.for_project(
    project.has_role(secret.role())
    && project.may_use_secret(without_mark(secret.name())));
}

status own_compared_secrets(const access_check& check) {
  const auto& asked = check.request.compare_secrets();
  auto project = project_of(check.who);
  auto is_own = project.has_role(asked.role()) && !asked.values().empty();
  for (const auto& entry : asked.values())
    is_own = is_own && project.may_use_secret(entry.first);
  return check.for_project(is_own);
}

} // namespace

std::vector<operator_row> access_rows() {
  // clang-format off
  return {
    {.name = "check_token", .kind = kind::read, .needs = permission::identify,
     .handler = &check_token, .subject = &no_subject,
     .authorize = &authorize_token_check, .for_project = &own_token,
     .routes = {
       {"GET whoami", "whoami", "Shows whom the token stands for", {},
        of<session::TokenInfo>},
       {"POST tickets", "createTicket",
        "Creates a token for an hour, within a scheduler's role",
        "ticket_role ticket_only_views", of<session::TokenInfo>}}},
    {.name = "accept_invitation", .kind = kind::change,
     .needs = permission::identify, .handler = &accept_invitation,
     .routes = {{"POST login", "logIn",
       "Exchanges an invitation, sent as the token, for a token", {},
       of<session::TokenInfo>}}},
    {.name = "end_login", .kind = kind::change,
     .needs = permission::view_cluster, .handler = &end_login,
     .subject = &no_subject,
     .routes = {{"POST logout", "logOut", "Ends a login by single sign-on"}}},
    {.name = "get_tokens", .kind = kind::read, .needs = permission::administer,
     .handler = &list_access,
     .routes = {{"GET tokens", "listTokens", "Lists the tokens", "*",
       of<session::AccessRecords>}}},
    {.name = "create_token", .kind = kind::change,
     .needs = permission::administer, .handler = &create_token,
     .routes = {{.line = "POST tokens", .name = "createToken",
       .summary = "Creates a token, also one to join a machine", .takes = "*",
       .answer = of<session::TokenInfo>, .required = "level"}}},
    {.name = "revoke", .kind = kind::change, .needs = permission::administer,
     .handler = &revoke_credential,
     .routes = {
       {.line = "DELETE tokens/{id}", .name = "revokeToken",
        .summary = "Revokes a token that is listed", .takes = "id",
        .preset = "token:", .switches = "force"},
       {.line = "PUT revocations/{name}", .name = "revokeCredential",
        .summary = "Revokes any credential or node's name, known or not",
        .takes = "name", .switches = "force"}}},
    {.name = "create_invitation", .kind = kind::change,
     .needs = permission::administer, .handler = &create_invitation,
     .routes = {{.line = "POST invitations", .name = "createInvitation",
       .summary = "Creates an invitation", .takes = "*",
       .answer = of<session::TokenInfo>, .required = "level"}}},
    {.name = "get_credentials", .kind = kind::read,
     .needs = permission::administer, .handler = &get_credentials,
     .routes = {{"GET credentials", "listCredentials",
       "Lists tokens, and the credentials of nodes and tasks", "*",
       of<session::AccessRecords>}}},
    {.name = "rotate_keys", .kind = kind::change,
     .needs = permission::administer, .handler = &by<&rotation_handler::rotate>,
     .routes = {{"POST rotations", "rotateKeys",
       "Rotates the cluster key and the CA", "*", of<session::TokenInfo>}}},
    {.name = "get_secrets", .kind = kind::read, .needs = permission::view,
     .handler = &list_access, .subject = &role_in<&ToolRequest::get_secrets>,
     .authorize = &default_to_own_role<&ToolRequest::mutable_get_secrets>,
     .for_project = &filtered_for_project,
     .routes = {{"GET secrets", "listSecrets", "Lists the names of secrets",
       "*", of<session::AccessRecords>}}},
    {.name = "set_secret", .kind = kind::change, .needs = permission::operate,
     .handler = &set_secret, .subject = &changed_secret,
     .for_project = &own_secret,
     .routes = {
       {.line = "PUT secrets/{name}", .name = "setSecret",
        .summary = "Sets a secret to the body", .takes = "name role",
        .raw_body = "value", .switches = "force only_new"},
       {.line = "DELETE secrets/{name}", .name = "removeSecret",
        .summary = "Removes a secret", .takes = "name role",
        .switches = "force"}}},
    {.name = "compare_secrets", .kind = kind::read,
     .needs = permission::operate, .handler = &compare_secrets,
     .subject = &role_in<&ToolRequest::compare_secrets>,
     .for_project = &own_compared_secrets, .is_internal = true},
    {.name = "get_policies", .kind = kind::read, .needs = permission::view,
     .handler = &list_access, .subject = &role_in<&ToolRequest::get_policies>,
     .authorize = &default_to_own_role<&ToolRequest::mutable_get_policies>,
     .for_project = &filtered_for_project,
     .routes = {{"GET policies", "listPolicies", "Lists the task policies", "*",
       of<session::AccessRecords>}}},
    {.name = "change_policy", .kind = kind::change,
     .needs = permission::administer, .handler = &set_policy,
     .routes = {{"PATCH policies/{role}", "changePolicy",
       "Sets or clears the named fields of a policy",
       "policy fields policy.role"}}},
    {.name = "set_policy", .kind = kind::change,
     .needs = permission::administer, .handler = &set_policy,
     .routes = {{"DELETE policies/{role}", "removePolicy",
       "Removes a role's policy", "role"}}},
    {.name = "get_audit", .kind = kind::read, .needs = permission::operate,
     .handler = &list_access, .subject = &role_in<&ToolRequest::get_audit>,
     .authorize = &default_to_own_role<&ToolRequest::mutable_get_audit>,
     .routes = {{"GET audit", "listAudit",
       "Lists who changed what, and what was refused", "*",
       of<session::AccessRecords>}}},
    {.name = "get_sso", .kind = kind::read, .needs = permission::administer,
     .handler = &list_access,
     .routes = {{"GET sso", "getSso",
       "Shows the identity provider and the grants", "*",
       of<session::AccessRecords>}}},
    {.name = "set_sso_provider", .kind = kind::change,
     .needs = permission::administer, .handler = &set_sso_provider,
     .subject = &sso_issuer,
     .routes = {
       {.line = "PUT sso/provider", .name = "setSsoProvider",
        .summary = "Sets the identity provider", .takes = "*",
        .required = "issuer"},
       {"DELETE sso/provider", "removeSsoProvider",
        "Turns single sign-on off"}}},
    {.name = "set_sso_grant", .kind = kind::change,
     .needs = permission::administer, .handler = &set_sso_grant,
     .routes = {
       {.line = "PUT sso/grants/{group}", .name = "setSsoGrant",
        .summary = "Gives a level to a group", .takes = "*",
        .required = "level"},
       {"DELETE sso/grants/{group}", "removeSsoGrant", "Takes it away",
        "group role"}}},
    {.name = "issue_certificate", .kind = kind::members,
     .needs = permission::get_certificate,
     .handler = &log_requests::issue_certificate, .subject = &certified_hosts,
     .is_internal = true},
    {.name = "record_credential", .kind = kind::change,
     .needs = permission::replicate, .handler = &record_credential,
     .subject = &recorded_credential, .is_internal = true},
    {.name = "append_audit", .kind = kind::change, .needs = permission::serve,
     .handler = &append_audit, .subject = &no_subject, .is_internal = true},
    {.name = "get_sso_client", .kind = kind::read,
     .needs = permission::replicate, .handler = &get_sso_client,
     .is_internal = true},
    {.name = "create_login", .kind = kind::change,
     .needs = permission::replicate, .handler = &create_login,
     .is_internal = true},
  };
  // clang-format on
}

} // namespace agora::operator_rows
