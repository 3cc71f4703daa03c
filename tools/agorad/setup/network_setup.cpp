// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/network_setup.hpp"

#include "actors/agent/firewall/host_firewall.hpp"
#include "actors/agent/firewall/rule_settings.hpp"
#include "runtime/base/words.hpp"
#include "runtime/isolation/cni_config.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "runtime/network/machine_addresses.hpp"
#include "runtime/network/machine_network.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/node/node_config.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agorad/child.hpp"
#include "tools/agorad/local_overrides.hpp"
#include "tools/agorad/setup/node_runner.hpp"

#include "agora/network/requests.pb.h"

#include <spdlog/spdlog.h>

#include <thread>
#include <unistd.h>

namespace agora::setup {

namespace {

using cluster::NetworkSettings;

/// For a new cluster to elect a leader and to reach its version.
constexpr std::chrono::seconds enable_timeout{30};

/// Empty if routes overlap them all.
std::string free_range() {
  for (const auto* range : {NetworkSettings::default_instance().range().c_str(),
                            "10.152.0.0/13", "172.20.0.0/14", "100.104.0.0/13"})
    if (network::overlapping_route(*network::parse_subnet(range)).empty())
      return range;
  return {};
}

/// The built-in network would take the place of the operator's own.
bool has_own_network(setting_map agent) {
  auto found = load_cni_networks({.config_dir = agent["cni-config-dir"]});
  return found && found->contains(network::cluster_network_name);
}

NetworkSettings settings_of_flags(const setup_settings& flags) {
  NetworkSettings wanted;
  if (flags.encrypt || flags.no_encrypt)
    wanted.set_encrypt(flags.encrypt);
  if (flags.network_range)
    wanted.set_range(*flags.network_range);
  // A small range has no room for subnets of the usual size.
  if (auto range = network::parse_subnet(flags.network_range.value_or("")))
    wanted.set_agent_prefix(std::max(wanted.agent_prefix(), range->prefix + 3));
  return wanted;
}

void add_mesos_dns(setting_map discovery, const std::string& own_address,
                   NetworkSettings& to) {
  auto server = parse_address(discovery["dns-listen"]);
  if (!server || (server->port == 53 && server->host == own_address))
    return;
  if (!network::parse_ipv4(server->host) || means_all_addresses(server->host))
    server->host = own_address;
  if (network::parse_ipv4(server->host))
    to.add_mesos_dns(to_string(*server));
}

result<network::Overview> read_network(const cluster_access& admin) {
  session::ToolRequest request;
  request.set_get_network("");
  auto answer = admin.ask(request);
  if (!answer)
    return answer.error();
  network::Overview seen;
  seen.ParseFromString(answer->network());
  return seen;
}

/// A network that is on keeps the settings that `wanted` lacks.
/// @param may_be_off Leaves a network off that its operator has disabled.
status enable_network(const cluster_access& admin, NetworkSettings wanted,
                      bool may_be_off = false) {
  return retry(enable_timeout, [&] {
    auto seen = read_network(admin);
    if (!seen || (may_be_off && !seen->has_settings()))
      return status_of(seen);
    if (!seen->has_settings() && !wanted.has_range())
      wanted.set_range(free_range());
    if (wanted.range().empty())
      return fail(errc::launch_failed, "routes overlap all the usual ranges");
    network::Configure change;
    *change.mutable_settings() = wanted;
    session::ToolRequest request;
    request.set_set_network(change.SerializeAsString());
    return admin.change(request);
  });
}

/// The words of each line that a program prints; none if it is not installed.
std::vector<std::vector<std::string>> listed_by(const char* command) {
  std::vector<std::vector<std::string>> lines;
  if (auto text = run_program(split_words(command)))
    for (const auto& line : split_words(*text, "\n"))
      if (auto words = split_words(line, " \"@"); words.size() > 2)
        lines.push_back(std::move(words));
  return lines;
}

setting_map by_name(const std::vector<std::string>& settings) {
  setting_map values;
  for (const auto& one : settings)
    values[name_of_setting(one)] = one.substr(one.find('=') + 1);
  return values;
}

status enable_as_child(const local_settings& settings,
                       const std::filesystem::path& work_dir,
                       const std::vector<node_address>& masters) {
  NetworkSettings wanted;
  add_mesos_dns(by_name(settings.discovery_settings), "127.0.0.1", wanted);
  // A restart with the same flags must not undo what was configured since.
  auto servers = wanted.mesos_dns().empty() ? "" : wanted.mesos_dns(0);
  auto note = work_dir / "network-enabled";
  auto noted = read_private_file(note);
  if ((noted && *noted == servers)
      || has_own_network(by_name(settings.agent_settings)))
    return {};
  // An empty entry clears the server of an earlier start.
  if (servers.empty())
    wanted.add_mesos_dns();
  auto credentials
    = settings.secure
        ? read_credentials(work_dir / "ca.pem", work_dir / "admin.token")
        : credentials_ptr{};
  if (!credentials)
    return credentials.error();
  node_config config{1};
  caf::actor_system system{config};
  // A session backs off between attempts, and the first task would outrun it.
  constexpr std::chrono::milliseconds pause{5};
  for (auto left = enable_timeout / pause;
       left > 0 && !tcp_connect(masters.front(), pause); --left)
    std::this_thread::sleep_for(pause);
  auto bad = enable_network({system, masters, *credentials}, wanted,
                            static_cast<bool>(noted));
  return bad ? bad : write_private_file(note, servers);
}

} // namespace

status check_network_flags(const setup_request& request) {
  const auto& flags = request.settings;
  if (flags.no_network && (flags.encrypt || flags.network_range))
    return fail(errc::invalid_config,
                "--no-network excludes --encrypt and --network-range");
  if (flags.encrypt && flags.no_encrypt)
    return fail(errc::invalid_config, "--encrypt excludes --no-encrypt");
  if (!flags.network_range || request.own.record.stage == setup_stage::ready)
    return {};
  if (auto bad = network::check_settings(settings_of_flags(flags)))
    return fail(errc::invalid_config, "--network-" + text_of(bad));
  auto range = *network::parse_subnet(*flags.network_range);
  auto route = network::overlapping_route(range);
  auto agent = request.own.node("agent").values;
  agent.emplace("bridge-subnet", cni_settings{}.bridge_subnet);
  if (auto bridge = network::parse_subnet(agent["bridge-subnet"]);
      bridge && bridge->overlaps(range))
    route = bridge->text() + " of the agent's bridge";
  if (route.empty())
    return {};
  return fail(errc::invalid_config,
              "--network-range overlaps the route " + route
                + "; choose addresses that your machines do not use");
}

status configure_network(const cluster_access& admin,
                         const setup_request& request) {
  const auto& flags = request.settings;
  const auto& own = request.own;
  auto is_asked_for = flags.encrypt || flags.network_range;
  if (own.record.stage == setup_stage::ready) {
    if (is_asked_for || flags.no_network || flags.no_encrypt)
      say("Note: the cluster keeps its network as it is; see `agora network "
          "--help` to change it");
    return {};
  }
  if (flags.no_network || own.record.is_restored()
      || (!is_asked_for && has_own_network(own.node("agent").values)))
    return {};
  auto wanted = settings_of_flags(flags);
  // The leader would switch by itself, but only if no port is closed.
  if (!wanted.has_encrypt() && network::is_public_address(own.record.address))
    wanted.set_encrypt(true);
  add_mesos_dns(own.node("discovery").values, own.record.address, wanted);
  auto bad = enable_network(admin, wanted);
  auto seen = bad ? result<network::Overview>{bad} : read_network(admin);
  if (!seen && is_asked_for)
    return seen.error();
  if (!seen) {
    say("Warning: the cluster network is off: " + text_of(seen.error())
        + "; see `agora network enable --help`");
    return {};
  }
  const auto& made = seen->settings();
  say(fmt::format("The cluster network is {}, for up to {} machines. Open UDP "
                  "port {} between them, and to nobody else.",
                  made.range(), network::address_plan{made}.subnets_limit(),
                  made.port() + (made.encrypt() ? 1 : 0)));
  return {};
}

status move_network(const cluster_access& admin, const setup_settings& flags,
                    const machine& own) {
  auto wanted = settings_of_flags(flags);
  add_mesos_dns(own.node("discovery").values, own.record.address, wanted);
  // An empty entry clears the stored servers.
  if (wanted.mesos_dns().empty())
    wanted.add_mesos_dns();
  return enable_network(admin, wanted, !flags.encrypt && !flags.network_range);
}

void remove_network() {
  auto run = [](const std::vector<std::string>& words) {
    if (auto done = run_program(words); !done)
      say("Warning: `" + join_words(words)
          + "` has failed: " + text_of(done.error()));
  };
  // The table guards the tunnel, so it goes last. wireguard-go ends with its
  // device, and takes a vxlan device on top of it along.
  auto links = listed_by("ip -brief link");
  auto first_word = [](const auto& words) {
    return words[0];
  };
  std::ranges::sort(links);
  for (const auto& link : links)
    if (network::is_tunnel_device(link[0]))
      run({"ip", "link", "delete", link[0]});
  // It fails unless the network has encrypted.
  static_cast<void>(
    run_program({"ip", "rule", "delete", "table",
                 std::to_string(network::wireguard_route_table)}));
  // Another agent's tasks may still be on the bridge.
  if (std::ranges::count(links, firewall::bridge_device, first_word) > 0
      && listed_by("ip -brief link show master agora0").empty())
    run({"ip", "link", "delete", firewall::bridge_device});
  for (const auto& failure : firewall::remove_own_rules())
    say("Warning: " + failure);
}

void enable_local_network(const local_settings& settings,
                          const std::filesystem::path& work_dir,
                          const std::vector<node_address>& masters) {
  auto parent = static_cast<uint32_t>(::getpid());
  if (::geteuid() != 0 || ::fork() != 0)
    return;
  // It must not keep the work directory's lock, or the reserved ports.
  ::closefrom(STDERR_FILENO + 1);
  sigset_t none;
  ::sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  spdlog::set_level(spdlog::level::off);
  if (end_with_parent(parent))
    if (auto bad = enable_as_child(settings, work_dir, masters))
      fmt::print(
        stderr,
        "agorad local: warning: cannot enable the cluster network: {}\n",
        text_of(bad));
  ::_exit(0);
}

} // namespace agora::setup
