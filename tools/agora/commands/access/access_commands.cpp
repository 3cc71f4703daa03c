// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/access/access_commands.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/guarded_changes.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/commands/access/sso_commands.hpp"
#include "tools/agora/commands/secret_commands.hpp"
#include "tools/agora/output/access_views.hpp"

#include <algorithm>
#include <cstdio>

namespace agora {

result<std::string> access_call::role() {
  if (tool.tenant.empty())
    return with.role;
  // A tenant need not have a scheduler: then its name is its role.
  auto tenant = find_tenant(cluster, tool.tenant);
  if (!tenant && code_of(tenant.error()) != errc::not_found)
    return tenant.error();
  auto own = tenant ? tenant->lineage().declaration().role() : tool.tenant;
  if (!with.role.empty() && !is_within_role(with.role, own))
    return fail(errc::invalid_config,
                "--role: is outside of the tenant's role " + own);
  return with.role.empty() ? own : with.role;
}

tool_exit access_call::change(session::ToolRequest request,
                              const std::string& done) {
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return report(answer.error());
  return tool.json() ? print_json(answer->done()) : print_text(done + "\n");
}

tool_exit access_call::force(session::ToolRequest request,
                             const std::string& done) {
  static_assert(this_release == 25, "only 0.24 needs the first request");
  auto answer = cluster.ask(request);
  if (answer)
    return tool.json() ? print_json(answer->done()) : print_text(done + "\n");
  if (code_of(answer.error()) != errc::conflict)
    return report(answer.error());
  auto* name = request.has_revoke()
                 ? request.mutable_revoke()
                 : request.mutable_set_secret()->mutable_name();
  name->insert(0, forced_mark);
  return change(std::move(request), done);
}

result<session::AccessRecords>
access_call::list(session::ListAccess* (session::ToolRequest::*choose)()) {
  auto within = role();
  if (!within)
    return within.error();
  session::ToolRequest request;
  auto& query = *(request.*choose)();
  query.set_role(*within);
  session::AccessRecords all;
  do {
    auto page = cluster.ask(request);
    if (!page)
      return page.error();
    all.mutable_records()->MergeFrom(page->access().records());
    query.set_after(page->access().next());
  } while (!query.after().empty());
  return all;
}

tool_exit access_call::print(const result<session::AccessRecords>& records,
                             std::string (*view)(const session::AccessRecords&,
                                                 bool)) const {
  if (!records)
    return report(records.error());
  return tool.json() ? print_json(*records)
                     : print_text(view(*records, style_of(tool).colour));
}

namespace {

using access_action = tool_exit (*)(access_call&);

tool_exit show_audit(access_call& call) {
  const auto& with = call.with;
  auto all = call.list(&session::ToolRequest::mutable_get_audit);
  if (!all)
    return report(all.error());
  auto from = with.since ? style_of(call.tool).now_ns
                             - std::chrono::nanoseconds{*with.since}.count()
                         : 0;
  std::vector<session::AccessRecord> shown;
  for (auto& record : *all->mutable_records())
    if (record.at_ns() >= from
        && (!with.refusals || record.audit().has_refusal())
        && (with.name.empty() || record.audit().principal() == with.name
            || record.audit().principal().starts_with(with.name + " (/")))
      shown.push_back(std::move(record));
  std::ranges::stable_sort(shown, {}, &session::AccessRecord::at_ns);
  auto count = with.limit == 0
                 ? std::ssize(shown)
                 : std::min<ptrdiff_t>(with.limit, std::ssize(shown));
  all->mutable_records()->Assign(shown.end() - count, shown.end());
  return call.print(all, audit_table);
}

template <auto Choose, auto View>
tool_exit show_records(access_call& call) {
  return call.print(call.list(Choose), View);
}

struct access_builder {
  const tool_settings& tool;
  access_settings& with;

  command& add(command& parent, const char* name, access_action run,
               const char* help) const {
    auto& cmd = parent.subcommand(name, help);
    cmd.flags_only();
    cmd.on_run([self = *this, run] {
      access_call call{self.tool, self.with};
      return static_cast<int>(run(call));
    });
    return cmd;
  }

  command& with_role(command& cmd) const {
    cmd.option("--role", with.role,
               "the role that is meant, in place of a tenant");
    return cmd;
  }

  void add_tokens(command& line) const {
    auto& login = add(line, "login", log_in, "Logs in to a cluster.");
    login.argument(
      "INVITATION", with.name,
      "from `agorad init` or `agora token create --invite`; "
      "file://PATH; or - for standard input. Without one, it saves --master, "
      "--ca-file and a token, which it reads from standard input unless it is "
      "given",
      false);
    login.flag("--sso", with.by_sso, "log in at the identity provider instead");
    add(line, "logout", log_out,
        "Forgets what login has saved, and ends a login by single sign-on.");
    add(line, "whoami", show_principal, "Shows whom the token stands for.");
    auto& token
      = line.subcommand("token", "Creates, lists and revokes tokens.");
    auto& create = with_role(
      add(token, "create", create_token, "Prints a new token, once."));
    create.option("--name", with.name,
                  "its principal; by default its role or level");
    create.option("--project", with.project,
                  "limit it to this group of apps and jobs, such as shop");
    create.choice("--level", with.level,
                  {"admin", "operator", "viewer", "metrics", "balancer"},
                  "what it may do; for a tenant, operator by default");
    create.choice("--join", with.join, {"server", "worker", "master", "agent"},
                  "a join token for a server or its master, or for a worker or "
                  "its agent");
    create.flag("--invite", with.invites,
                "print an invitation instead, which `agora login` exchanges "
                "for the token: once, and within 24h");
    create.option("--ttl", with.ttl,
                  "how long it is valid; by default for ever, a join token for "
                  "24h, and that of an invitation for 365d");
    with_role(add(token, "list", list_tokens, "Lists the tokens."))
      .flag("--all", with.all,
            "also those of schedulers and executors, and the certificates of "
            "nodes");
    auto& ending = add(token, "revoke", revoke_token,
                       "Revokes a token, and ends its sessions.");
    ending.argument("ID", with.name, "its id, or the token itself");
    ending.flag("--force", with.force,
                "also if a scheduler or a balancer of the cluster uses it");
    auto& revoke = add(
      line.subcommand("node", "Manages the certificates of nodes."), "revoke",
      revoke_node, "Revokes a node's certificate, and ends its sessions.");
    revoke.argument("AGENT", with.name,
                    "its id, or the beginning or end of it");
    revoke.flag("--by-name", with.by_name,
                "AGENT is the CN of the certificate of any node");
  }

  void add_policies(command& line) const {
    auto& policy
      = line.subcommand("policy", "Says what the tasks of a role may have.");
    auto& set = add(
      policy, "set", set_policy,
      "Changes what its flags name, for a role and those below it. --users "
      "also replaces the host paths, capabilities and --privileged.");
    set.argument("ROLE", with.name, "such as eng/search, or *");
    add_policy_flags(set, with);
    with_role(add(
      policy, "list",
      show_records<&session::ToolRequest::mutable_get_policies, policy_table>,
      "Lists the policies."));
    add(policy, "remove", remove_policy, "Removes a role's policy.")
      .argument("ROLE", with.name, "its role");
  }
};

} // namespace

void add_access_commands(command& line, const tool_settings& tool,
                         access_settings& with) {
  const access_builder builder{tool, with};
  builder.add_tokens(line);
  add_sso_commands(line, tool, with);
  add_secret_commands(line, tool, with);
  builder.add_policies(line);
  auto& audit = builder.with_role(
    builder.add(line, "audit", show_audit,
                "Shows who changed what, and what was refused."));
  audit.flag("--refusals", with.refusals, "only refusals");
  audit.option("--principal", with.name, "only of this principal");
  audit.option("--since", with.since, "only of the last 2h, say");
  audit.option("--limit", with.limit, "the newest so many; 0: all");
}

} // namespace agora
