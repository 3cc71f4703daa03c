// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/invitation_link.hpp"
#include "runtime/messaging/relay_client.hpp"
#include "runtime/security/authorization.hpp"
#include "runtime/security/cluster_key.hpp"
#include "runtime/security/pinned_token.hpp"
#include "tools/agora/client/login_file.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/commands/access/access_commands.hpp"
#include "tools/agora/commands/access/sso_commands.hpp"
#include "tools/agora/output/access_views.hpp"

#include <algorithm>
#include <cstdio>
#include <unistd.h>

namespace agora {

namespace {

/// Reads a line from standard input, without showing it on a terminal.
result<std::string> ask_for_token() {
  if (::isatty(STDIN_FILENO) == 0)
    return read_text_file("-", size_t{1} << 16);
  const auto* typed = ::getpass("Token: "); // NOLINT(concurrency-mt-unsafe)
  return std::string{typed != nullptr ? typed : ""};
}

bool has_credential(const session::AccessRecords& all, const std::string& id) {
  return std::ranges::any_of(all.records(), [&](const auto& one) {
    return one.token().principal().id() == id;
  });
}

tool_exit send_revocation(access_call& call, const std::string& id,
                          const std::string& done) {
  session::ToolRequest request;
  request.set_revoke(id);
  if (id.starts_with("master-"))
    std::fputs("warning: a master has the cluster key; remove it with `agora "
               "masters remove`, and run `agora security rotate`\n",
               stderr);
  return call.with.force ? call.force(std::move(request), done)
                         : call.change(std::move(request), done);
}

/// Lets this process reach `masters` with the invitation.
status prepare_way(const std::vector<node_address>& masters,
                   const pinned_token& invitation,
                   std::chrono::milliseconds timeout) {
  relay::choose(masters);
  result<credentials_ptr> own = invitation.credentials;
  // A balancer's certificate comes without the CA that the invitation pins.
  if (relay::is_server(masters.front())) {
    auto ca
      = fetch_ca(masters.front(), timeout, invitation.claims.ca_fingerprint());
    own
      = ca ? make_credentials(*ca, invitation.credentials->token) : ca.error();
  }
  if (!own)
    return own.error();
  set_process_credentials(*own);
  return {};
}

tool_exit log_in_by_invitation(const access_call& call) {
  // The link for a browser ends with one.
  const auto& word = call.with.name;
  auto is_link = word.starts_with("https://");
  auto given
    = read_pinned_token(is_link ? word.substr(word.rfind('=') + 1) : word);
  if (!given)
    return report(
      fail(code_of(given.error()), text_of(given.error())
                                     + ". With a token in its place, run "
                                       "`agora login --master ADDRESS <FILE`"));
  const auto& hosts = given->claims.hosts();
  auto masters = parse_addresses(join_words({hosts.begin(), hosts.end()}, ","));
  if (given->claims.level() != session::Principal::INVITED || !masters)
    return report(fail(errc::invalid_config,
                       "login: this token is for `agorad join`; use the line "
                       "that begins with `agora login`"));
  if (call.with.by_sso)
    return report(
      fail(errc::invalid_config, "login: --sso takes no invitation"));
  // Through a tunnel, the masters have other addresses than they know.
  auto saved = read_login();
  auto is_named
    = call.tool.masters != (saved ? saved->masters : tool_settings{}.masters);
  auto url = relay::parse_masters(given->claims.url());
  auto wanted = is_named ? call.tool.masters : url ? *url : *masters;
  auto bad_way = prepare_way(wanted, *given, call.tool.timeout / 2);
  // The name may not be in DNS yet.
  if (!is_named && code_of(bad_way) == errc::unreachable) {
    std::fprintf(stderr, "agora: %s; trying the masters' own addresses\n",
                 text_of(bad_way).c_str());
    bad_way = prepare_way(wanted = *masters, *given, {});
  }
  if (bad_way)
    return report(explain_refusal(*given, bad_way));
  session::ToolRequest request;
  request.mutable_accept_invitation();
  auto answer = cluster_client{wanted, call.tool.timeout}.ask(request);
  if (!answer)
    return report(explain_refusal(*given, answer.error()));
  const auto& info = answer->token();
  if (auto bad = save_new_login({wanted, info.token(), info.keys().ca()}))
    return report(bad);
  return call.tool.json() ? print_json(info.principal())
                          : print_text(principal_line(info.principal()));
}

std::string level_of_join(const std::string& kind) {
  return kind == "server" || kind == "master" ? "join-master" : "join-agent";
}

} // namespace

tool_exit show_principal(access_call& call) {
  auto who = own_principal(call.cluster);
  if (!who)
    return report(who.error());
  return call.tool.json() ? print_json(*who) : print_text(principal_line(*who));
}

tool_exit log_in(access_call& call) {
  if (!call.with.name.empty())
    return log_in_by_invitation(call);
  // Another cluster's CA would keep that of a URL from being fetched.
  auto saved = read_login().value_or(saved_login{});
  auto given
    = given_credentials(call.tool, relay::is_server(call.tool.masters.front())
                                       && !saved.has_any_of(call.tool.masters)
                                     ? ""
                                     : saved.ca);
  if (!given || !*given)
    return report(given
                    ? fail(errc::invalid_config,
                           "login: name the cluster's ca.pem with --ca-file")
                    : given.error());
  auto ca = (*given)->tls->material().ca;
  if (call.with.by_sso && !(*given)->token.empty())
    std::fputs("agora: warning: a token from a flag or a variable overrides "
               "the saved login\n",
               stderr);
  if (call.with.by_sso)
    return log_in_by_sso(call.tool, ca);
  auto token = (*given)->token.empty() ? ask_for_token() : (*given)->token;
  auto credentials = token ? make_credentials(ca, *token) : token.error();
  if (!credentials)
    return report(credentials.error());
  set_process_credentials(*credentials);
  if (auto shown = show_principal(call); shown != tool_exit::ok)
    return shown;
  auto bad = save_new_login({call.tool.masters, (*credentials)->token, ca});
  return bad ? report(bad) : tool_exit::ok;
}

tool_exit log_out(access_call& call) {
  auto bad = end_saved_login(call.tool);
  std::error_code error;
  std::filesystem::remove(context_path(), error);
  if (error)
    bad = fail(errc::io_failed, "cannot remove " + context_path().string()
                                  + ": " + error.message());
  return bad ? report(bad) : tool_exit::ok;
}

/// Without a name, the link leads to the HTTP port of the master that answers.
void print_invitation_link(access_call& call, const session::TokenInfo& made) {
  auto url = made.principal().url();
  session::ToolRequest request;
  request.mutable_get_masters();
  if (auto list = url.empty() ? call.cluster.ask(std::move(request))
                              : session::ToolResponse{})
    for (const auto& one : list->masters().masters())
      if (one.number() == list->masters().answered_by()
          && one.has_http_address())
        url = "https://" + one.http_address();
  if (!url.empty())
    std::fprintf(stderr,
                 "It works once: for `agora login`, or in a browser at\n  %s\n",
                 printable(invitation_link(url, made.token())).c_str());
}

tool_exit create_token(access_call& call) {
  const auto& with = call.with;
  auto role = call.role();
  if (!role)
    return report(role.error());
  // A token for everything is never made by leaving a flag out.
  if (role->empty() && with.project.empty() && with.join.empty()
      && with.level.empty())
    return report(fail(errc::invalid_config,
                       "token create: name a --project, --tenant or --role, a  "
                       "--level for the whole cluster, or --join"));
  if (!with.join.empty() && !with.level.empty())
    return report(
      fail(errc::invalid_config, "token create: a join token has no --level"));
  auto level = with.join.empty() ? with.level : level_of_join(with.join);
  session::ToolRequest request;
  auto& wanted = with.invites ? *request.mutable_create_invitation()
                              : *request.mutable_create_token();
  for (int one = 0; session::Principal::Level_IsValid(one); ++one)
    if (name_of(static_cast<session::Principal::Level>(one))
        == (level.empty() ? "operator" : level))
      wanted.set_level(static_cast<session::Principal::Level>(one));
  wanted.set_name(with.name);
  wanted.set_role(*role);
  if (!with.project.empty())
    wanted.set_project((with.project.starts_with('/') ? "" : "/")
                       + with.project);
  if (with.ttl)
    wanted.set_ttl_ns(std::chrono::nanoseconds{*with.ttl}.count());
  auto wanted_project = wanted.project();
  auto made = call.cluster.ask(std::move(request));
  if (!made)
    return report(made.error());
  // No master from before 0.24 refuses this tool. It ignores the project, and
  // its token for the whole role must not be handed out.
  if (made->token().principal().project() != wanted_project)
    return report(fail(errc::version_mismatch,
                       "the leader is from before 0.24; upgrade the cluster"));
  if (call.tool.json())
    return print_json(made->token());
  std::fputs(principal_line(made->token().principal()).c_str(), stderr);
  if (with.invites)
    print_invitation_link(call, made->token());
  return print_text(made->token().token() + "\n");
}

tool_exit list_tokens(access_call& call) {
  return call.print(call.list(call.with.all
                                ? &session::ToolRequest::mutable_get_credentials
                                : &session::ToolRequest::mutable_get_tokens),
                    token_table);
}

tool_exit revoke_token(access_call& call) {
  const auto& given = call.with.name;
  auto claims = claims_of_token(given);
  auto id = claims ? claims->id() : id_of_stored_token(given).value_or(given);
  if (claims && claims->level() == session::Principal::EXECUTOR)
    return report(
      fail(errc::invalid_argument,
           "name an executor's token by its id in `agora token list --all`"));
  // For a role's administrator, only the first list has the logins that have a
  // grant in that role.
  for (auto list : {&session::ToolRequest::mutable_get_tokens,
                    &session::ToolRequest::mutable_get_credentials}) {
    auto all = call.list(list);
    if (!all)
      return report(all.error());
    // A signed token need not be in a list.
    if (claims || has_credential(*all, id))
      return send_revocation(call, id, "token " + id + " is revoked");
  }
  return report(fail(errc::not_found,
                     "there is no token with the id " + quoted_excerpt(id)));
}

tool_exit revoke_node(access_call& call) {
  auto name = call.with.name;
  if (!call.with.by_name) {
    auto agent = find_agent(call.cluster, name);
    if (!agent || !agent->has_node())
      return report(
        agent ? fail(errc::conflict, "this agent has shown no certificate")
              : agent.error());
    name = agent->node();
  } else if (auto all
             = call.list(&session::ToolRequest::mutable_get_credentials);
             all && !has_credential(*all, name)) {
    // It may be a typo, or a certificate of an own CA that no node has shown.
    std::fprintf(stderr,
                 "agora: warning: `agora token list --all` has no certificate "
                 "%s; check the name\n",
                 quoted_excerpt(name).c_str());
  }
  return send_revocation(call, name,
                         "the certificate of " + name + " is revoked");
}

} // namespace agora
