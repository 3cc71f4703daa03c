// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/network_commands.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/output/work/network_views.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <thread>

namespace agora::network {

namespace {

struct network_flags {
  std::optional<std::string> range;
  std::optional<uint32_t> agent_prefix;
  std::optional<uint32_t> port;
  std::optional<bool> encrypt;
  bool no_encrypt = false;
  std::string mesos_dns;
  std::string id;
  std::string target;
};

std::string absolute_id(const std::string& id) {
  return "/" + join_words(split_words(id, "/"), "/");
}

template <class Answer>
result<Answer> ask_network(cluster_client& client,
                           const session::ToolRequest& request) {
  auto response = client.ask(request);
  if (!response)
    return response.error();
  Answer answer;
  if (!answer.ParseFromString(response->network()))
    return fail(errc::malformed_message, "the master's answer is malformed");
  return answer;
}

result<Overview> read_overview(cluster_client& client, const Query& query) {
  session::ToolRequest request;
  request.set_get_network(query.SerializeAsString());
  return ask_network<Overview>(client, request);
}

/// That of --tenant, or else of the token; empty outside of tenants.
result<std::string> tenant_meant(cluster_client& client,
                                 const tool_settings& tool) {
  if (!tool.tenant.empty()) {
    auto found = find_tenant(client, tool.tenant);
    if (!found)
      return found.error();
    return found->lineage().declaration().role();
  }
  auto who = uses_tls() ? own_principal(client) : session::Principal{};
  if (!who)
    return who.error();
  return who->role();
}

tool_exit show_network(const tool_settings& tool, const network_flags& with) {
  cluster_client client{tool.masters, tool.timeout};
  Query query;
  if (!tool.tenant.empty()) {
    auto tenant = tenant_meant(client, tool);
    if (!tenant)
      return report(tenant.error());
    query.set_tenant(*tenant);
  }
  if (auto id = absolute_id(with.id); id != "/")
    query.set_name(id);
  auto seen = read_overview(client, query);
  if (!seen)
    return report(seen.error());
  return tool.json() ? print_json(*seen)
                     : print_text(overview_view(*seen, style_of(tool).colour));
}

/// The overview once the agents have answered new settings, or time is up.
result<Overview> await_agents(cluster_client& client) {
  using namespace std::chrono_literals;
  Query only_agents;
  only_agents.set_name("no service");
  // The leader gives up on a silent agent a second earlier.
  auto deadline = std::chrono::steady_clock::now() + 6s;
  for (;; std::this_thread::sleep_for(100ms))
    if (auto seen = read_overview(client, only_agents);
        !seen
        || std::ranges::none_of(seen->agents(), &Overview::Agent::is_awaited)
        || std::chrono::steady_clock::now() >= deadline)
      return seen;
}

tool_exit report_agent_problems(const Overview& seen) {
  auto has_problem = false;
  auto has_joined = false;
  auto affects_tasks = false;
  for (const auto& agent : seen.agents()) {
    const auto& condition = agent.condition();
    if (!agent.is_attached())
      continue;
    if (condition.problem().empty()) {
      has_joined = true;
      continue;
    }
    has_problem = true;
    affects_tasks = affects_tasks || condition.addresses_used() > 0;
    fmt::print(stderr, "Warning: agent {} ({}): {}\n", agent.agent_id(),
               printable(agent.hostname()), printable(condition.problem()));
  }
  if (affects_tasks)
    return report(
      fail(errc::conflict,
           "the settings are in force, but an agent with tasks on the network "
           "has a problem; remove its cause, or change them back"));
  if (has_problem && !has_joined)
    return report(
      fail(errc::conflict, "the network is enabled, but no agent can join it"));
  return tool_exit::ok;
}

tool_exit change_network(const tool_settings& tool, const Configure& change,
                         const std::string& outcome) {
  if (!tool.tenant.empty())
    return report(fail(errc::invalid_config,
                       "this changes the whole cluster; leave out --tenant"));
  cluster_client client{tool.masters, tool.timeout};
  session::ToolRequest request;
  request.set_set_network(change.SerializeAsString());
  if (auto done = ask_network<Overview>(client, request); !done)
    return report(done.error());
  if (!change.disable()) {
    auto seen = await_agents(client);
    if (auto code = seen ? report_agent_problems(*seen) : report(seen.error());
        code != tool_exit::ok)
      return code;
  }
  return tool.json() ? print_json(change) : print_text(outcome);
}

tool_exit enable_network(const tool_settings& tool, const network_flags& with) {
  if (with.encrypt.has_value() && with.no_encrypt)
    return report(
      fail(errc::invalid_config, "--encrypt excludes --no-encrypt"));
  Configure change;
  auto& settings = *change.mutable_settings();
  if (with.range)
    settings.set_range(*with.range);
  if (with.agent_prefix)
    settings.set_agent_prefix(*with.agent_prefix);
  if (with.port)
    settings.set_port(*with.port);
  if (with.encrypt.has_value() || with.no_encrypt)
    settings.set_encrypt(with.encrypt.value_or(false));
  // One empty entry clears the list.
  for (const auto& server : split_words(with.mesos_dns, ", "))
    settings.add_mesos_dns(server == "masters" ? "" : server);
  return change_network(tool, change,
                        "The cluster network is on. `agora network` shows the "
                        "agents, and the UDP port to open between them.\n");
}

tool_exit disable_network(const tool_settings& tool, const network_flags&) {
  Configure change;
  change.set_disable(true);
  return change_network(
    tool, change,
    "The cluster network is off, and its settings are forgotten.\n");
}

tool_exit explain_connection(const tool_settings& tool,
                             const network_flags& with) {
  auto target = parse_address(ascii_lower(with.target));
  if (!target)
    return report(fail(errc::invalid_config,
                       quoted_excerpt(with.target)
                         + " is not HOST:PORT; write it as the client does, as "
                           "in `agora explain connection /shop/web db:5432`"));
  cluster_client client{tool.masters, tool.timeout};
  auto tenant = tenant_meant(client, tool);
  if (!tenant)
    return report(tenant.error());
  Probe probe;
  probe.mutable_from()->set_tenant(*tenant);
  probe.mutable_from()->set_name(absolute_id(with.id));
  probe.set_host(target->host);
  probe.set_port(target->port);
  session::ToolRequest request;
  request.set_explain_connection(probe.SerializeAsString());
  auto found = ask_network<Connection>(client, request);
  if (!found)
    return report(found.error());
  return std::max(
    tool.json() ? print_json(*found)
                : print_text(connection_view(*found, style_of(tool).colour)),
    found->problem().empty() ? tool_exit::ok : tool_exit::failed);
}

} // namespace

void add_network_commands(command& line, command& explain,
                          const tool_settings& tool) {
  auto with = std::make_shared<network_flags>();
  auto add = [&](command& parent, const char* name, auto action,
                 const char* help) -> command& {
    auto& cmd = parent.subcommand(name, help);
    cmd.flags_only();
    cmd.on_run([&tool, with, action] {
      return static_cast<int>(action(tool, *with));
    });
    return cmd;
  };
  auto& group
    = add(line, "network", show_network,
          "Shows the cluster network, on which apps reach each other by name.");
  add(group, "show", show_network, "Shows its settings, agents and services.")
    .argument("ID", with->id, "only this app or group, as /shop", false);
  auto& enable = add(group, "enable", enable_network,
                     "Turns it on, or changes the settings that are named.");
  enable.option(
    "--range", with->range,
    "addresses that your machines do not use; at first 10.216.0.0/13");
  enable.option("--agent-prefix", with->agent_prefix,
                "prefix length of each agent's subnet; at first 24");
  enable.flag("--encrypt", with->encrypt, "use WireGuard between machines");
  enable.flag("--no-encrypt", with->no_encrypt, "stop using WireGuard");
  enable.option("--port", with->port,
                "UDP port of vxlan, at first 7052; WireGuard has the next one");
  enable.option("--mesos-dns", with->mesos_dns,
                "servers of .mesos names, as 10.0.0.1:8053,10.0.0.2:8053; or "
                "`masters` for their port 53, as at first");
  add(group, "disable", disable_network,
      "Turns it off, and forgets its settings.");
  auto& connection = add(
    explain, "connection", explain_connection,
    "Tries a TCP connection on the cluster network, and says why it fails.");
  connection.argument("FROM", with->id,
                      "the client's app or job, as /shop/web");
  connection.argument("TARGET", with->target,
                      "HOST:PORT that it connects to, as db:5432");
}

std::vector<std::string> describe_service(const tool_settings& tool,
                                          const std::string& id) {
  cluster_client client{tool.masters,
                        std::min(tool.timeout, answer_from_memory)};
  auto tenant = tenant_meant(client, tool);
  if (!tenant)
    return {};
  Query query;
  query.set_tenant(*tenant);
  query.set_name(absolute_id(id));
  auto seen = read_overview(client, query);
  if (!seen || seen->services().empty()
      || seen->services(0).name() != query.name())
    return {};
  std::vector<std::string> lines{service_summary(seen->services(0))};
  for (const auto& warning : seen->services(0).warnings())
    lines.push_back("Warning: " + warning);
  return lines;
}

} // namespace agora::network
