// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/prerequisites.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "runtime/network/machine_addresses.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/user_lookup.hpp"
#include "tools/agorad/agent_node.hpp"
#include "tools/agorad/discovery/discovery_node.hpp"
#include "tools/agorad/master_node.hpp"
#include "tools/agorad/services/services_node.hpp"
#include "tools/agorad/setup/node_runner.hpp"

#include <arpa/inet.h>
#include <net/if.h>
#include <spdlog/fmt/fmt.h>

#include <ifaddrs.h>
#include <iostream>
#include <netdb.h>
#include <unistd.h>

namespace agora::setup {

namespace {

std::vector<std::string> own_addresses() {
  std::vector<std::pair<std::string, std::string>> found;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0)
    return {};
  for (const auto* one = all; one != nullptr; one = one->ifa_next)
    if (std::array<char, NI_MAXHOST> host{};
        one->ifa_addr != nullptr && (one->ifa_flags & IFF_UP) != 0
        && ::getnameinfo(one->ifa_addr, sizeof(sockaddr_in6), host.data(),
                         host.size(), nullptr, 0, NI_NUMERICHOST)
             == 0)
      found.emplace_back(one->ifa_name, host.data());
  ::freeifaddrs(all);
  return candidate_addresses(found);
}

std::vector<std::string> with_flags(std::vector<std::string> words,
                                    const node_plan& node) {
  for (const auto& [name, value] : node.values)
    if (!value.empty())
      words.push_back(fmt::format("--{}={}", name, value));
  return words;
}

/// The nodes' users and tenants' tasks run this program too.
status check_program_is_public() {
  namespace fs = std::filesystem;
  std::error_code ignored;
  for (auto path = own_program("agorad"); path.has_relative_path();
       path = path.parent_path())
    if ((fs::status(path, ignored).permissions() & fs::perms::others_exec)
        == fs::perms::none)
      return fail(errc::permission_denied,
                  "the nodes' users cannot run programs in " + path.string()
                    + "; unpack the archive into /opt/agora");
  return {};
}

std::string value_or(const node_plan& node, const std::string& name,
                     const std::string& otherwise) {
  return node.values.contains(name) ? node.values.at(name) : otherwise;
}

/// The first word such as "2.6.12-1" or "v1.0.6"; empty if there is none.
std::vector<uint32_t> version_in(std::string_view text) {
  for (const auto& word : split_words(text, " \nv"))
    if (std::isdigit(static_cast<unsigned char>(word.front())) != 0
        && word.find('.') != std::string::npos) {
      std::vector<uint32_t> numbers;
      for (const auto& part : split_words(word, "."))
        numbers.push_back(leading_number<uint32_t>(part));
      return numbers;
    }
  return {};
}

/// Empty unless the program runs, and names a version before `oldest`.
std::string age_problem(const std::string& program, const char* version_flag,
                        const std::string& oldest) {
  auto said = run_program({program, version_flag});
  auto found = version_in(said ? *said : "");
  if (found.empty() || found >= version_in(oldest))
    return {};
  std::vector<std::string> parts;
  parts.reserve(found.size());
  for (auto number : found)
    parts.push_back(std::to_string(number));
  return fmt::format("{} is version {}; install {} or later", program,
                     join_words(parts, "."), oldest);
}

/// The cluster network's maps have random numbers in their keys. Distributions
/// backport, so this asks nft itself. It changes no rule.
bool has_typed_keys() {
  return static_cast<bool>(
    run_program({"nft", "--check",
                 "table ip agora_trial { map slots { typeof ip daddr . numgen "
                 "random mod 1 : ip daddr; }; }"}));
}

} // namespace

result<std::string> choose_address() {
  auto found = own_addresses();
  if (found.size() == 1)
    return found.front();
  if (found.empty())
    return fail(errc::invalid_config,
                "this machine has no network address; for a cluster on this "
                "machine alone, add --address 127.0.0.1");
  if (::isatty(STDIN_FILENO) != 0) {
    std::cerr << "At which address do the other machines reach this one ("
              << join_words(found, ", ") << ")? ";
    if (std::string answer; std::getline(std::cin, answer) && !answer.empty())
      return std::string{trim_blanks(answer)};
  }
  return fail(errc::invalid_config,
              "this machine has the addresses " + join_words(found, ", ")
                + "; name the one that the other machines reach with "
                  "--address");
}

status check_own_address(const std::string& address) {
  in6_addr bytes{};
  auto is_numeric = ::inet_pton(AF_INET, address.c_str(), &bytes) == 1
                    || ::inet_pton(AF_INET6, address.c_str(), &bytes) == 1;
  if (is_numeric && !means_all_addresses(address) && tcp_listen(address, 0))
    return {};
  auto found = own_addresses();
  return fail(errc::invalid_config,
              quoted_excerpt(address)
                + " is not an IP address of this machine; give --address "
                + (found.empty() ? "127.0.0.1" : join_words(found, " or ")));
}

status check_node_settings(const machine& planned) {
  for (const auto& node : planned.nodes) {
    master_node_settings master;
    agent_node_settings agent;
    services_node_settings services;
    discovery_node_settings discovery;
    command_line line{
      "correct --" + node.kind + "-setting or " + node.file.string(), ""};
    add_master_options(line.subcommand("master", ""), master);
    add_agent_options(line.subcommand("agent", ""), agent);
    add_services_options(line.subcommand("services", ""), services);
    add_discovery_options(line.subcommand("discovery", ""), discovery);
    if (auto outcome = line.parse(with_flags({node.kind}, node), {});
        outcome.commands.empty())
      return fail(errc::invalid_config,
                  std::string{trim_blanks(outcome.error)});
    if (!node.listeners().contains("listen"))
      return fail(errc::invalid_config,
                  "the " + node.kind + " node needs a fixed port in `listen`");
  }
  return planned.paths.root == "/" ? check_program_is_public() : status{};
}

status check_ports(const machine& planned) {
  std::vector<bound_socket> held;
  for (const auto& node : planned.nodes)
    for (const auto& [name, address] : node.listeners()) {
      auto socket = tcp_listen(address.host, address.port);
      if (!socket)
        return fail(
          errc::conflict,
          fmt::format("{}; stop the program that `ss -ltnp sport {}` shows, or "
                      "choose another port with --{}-setting {}=HOST:PORT",
                      text_of(socket.error()), address.port, node.kind, name));
      held.push_back(std::move(*socket));
    }
  return {};
}

result<std::vector<std::string>> check_machine(const machine& planned) {
  // `init` tests its range itself, and `join` does not know the cluster's.
  auto report = run_program(
    with_flags({own_program("agorad"), "check", "--network-range=none"},
               planned.node("agent")));
  if (!report) {
    auto text = text_of(report.error());
    auto failed = text.find("FAILED: ");
    return fail(errc::launch_failed, failed == std::string::npos
                                       ? text
                                       : "agorad check " + text.substr(failed));
  }
  auto lines = split_words(*report, "\n");
  std::erase_if(lines, [](const std::string& line) {
    return !line.starts_with("lacks ") && !line.starts_with("  remedy: ");
  });
  return lines;
}

std::vector<std::string> missing_packages(const setup_request& request) {
  const auto& planned = request.own;
  std::vector<std::string> missing{"iptables", "runc", "skopeo", "umoci"};
  if (planned.record.is_server) {
    missing.insert(missing.end(), {"git", "lego"});
    if (const auto& discovery = planned.node("discovery");
        discovery.values.at("haproxy") == "true"
        && !discovery.values.contains("haproxy-program"))
      missing.emplace_back("haproxy");
  }
  if (planned.record.is_restored())
    missing.emplace_back("restic");
  if (const auto& flags = request.settings;
      flags.encrypt
      || (network::is_public_address(planned.record.address)
          && !flags.no_encrypt && !flags.no_network))
    missing.emplace_back("wireguard-go");
  std::erase_if(missing, [](const std::string& name) {
    return !find_host_program(name).empty();
  });
  // The agent's own rules need it also without the cluster network.
  if (find_host_program("nft").empty())
    missing.emplace_back("nftables");
  for (auto [program, package] : {std::pair{"ip", "iproute2"},
                                  {"conntrack", "conntrack"},
                                  {"wg", "wireguard-tools"}})
    if (!request.settings.no_network && find_host_program(program).empty())
      missing.emplace_back(package);
  if (request.settings.restore.source.url().starts_with("sftp:")
      && find_host_program("ssh").empty())
    missing.emplace_back("openssh-client");
  auto plugins = value_or(planned.node("agent"), "cni-plugins", "/usr/lib/cni");
  if (find_host_program("portmap", plugins).empty())
    missing.emplace_back("containernetworking-plugins");
  return missing;
}

status install_packages(const std::vector<std::string>& packages) {
  // A new machine often runs its unattended upgrades just now.
  std::vector<std::string> install{"apt-get", "install", "--yes",
                                   "--no-install-recommends",
                                   "-oDPkg::Lock::Timeout=300"};
  install.insert(install.end(), packages.begin(), packages.end());
  std::vector<std::string> environment{"DEBIAN_FRONTEND=noninteractive"};
  for (const auto* name : {"http_proxy", "https_proxy", "no_proxy"})
    if (const auto* value = std::getenv(name)) // NOLINT(concurrency-mt-unsafe)
      environment.push_back(fmt::format("{}={}", name, value));
  auto done = run_program(install, environment);
  if (!done && run_program({"apt-get", "update"}, environment))
    done = run_program(install, environment);
  // Discovery starts its own HAProxy.
  if (done && has_systemd() && std::ranges::count(packages, "haproxy") > 0)
    done = run_program({"systemctl", "disable", "--now", "haproxy"});
  return done ? status{} : done.error();
}

status check_program_versions(const setup_request& request) {
  const auto& planned = request.own;
  status refusal;
  auto note = [&](const std::string& why, const char* more, bool is_needed) {
    // A repeated command repairs a machine, and must not be kept from that.
    if (!why.empty() && is_needed && request.is_new && !refusal)
      refusal = fail(errc::invalid_config, why + more);
    else if (!why.empty())
      say("Warning: " + why + more);
  };
  if (planned.record.is_server)
    if (const auto& node = planned.node("discovery");
        node.values.at("haproxy") == "true")
      note(
        age_problem(value_or(node, "haproxy-program", "haproxy"), "-v", "2.6"),
        " for the balancer", true);
  // `join` does not know yet whether the cluster has a network.
  if (auto why = age_problem("nft", "--version", "1.0.6");
      !why.empty() && !request.settings.no_network && !has_typed_keys())
    note(why,
         request.token ? " for the cluster network"
                       : " for the cluster network, or add --no-network",
         !request.token && !planned.record.is_restored());
  note(age_problem("restic", "version", "0.14"), " for backups of volumes",
       false);
  return refusal;
}

status provide_users_and_units(const machine& planned, bool uses_systemd) {
  if (uses_systemd && !has_units()) {
    auto installer = own_program("../install-units").lexically_normal();
    if (!is_present(installer))
      return fail(errc::not_found, "systemd has no units of Agora; install the "
                                   "Debian package, or add --foreground");
    if (auto done = run_program({installer}); !done)
      return done.error();
  }
  for (const auto& node : planned.nodes)
    if (!look_up_user(node.user))
      if (auto done = run_program({"useradd", "--system", "--user-group",
                                   "--home-dir=/nonexistent",
                                   "--shell=/usr/sbin/nologin", node.user});
          !done)
        return fail(errc::launch_failed, "cannot add the user " + node.user
                                           + ": " + text_of(done.error()));
  return {};
}

} // namespace agora::setup
