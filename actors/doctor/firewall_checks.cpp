// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/firewall_checks.hpp"

#include "runtime/base/words.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::doctor {

namespace {

std::string open_port_command(Firewall::Kind kind, const std::string& port) {
  auto number = port.substr(0, port.find('/'));
  const auto* protocol = port.ends_with("udp") ? "udp" : "tcp";
  switch (kind) {
    case Firewall::UFW:
      return "ufw allow " + port;
    case Firewall::FIREWALLD:
      return "firewall-cmd --permanent --add-port=" + port;
    case Firewall::NFTABLES:
      return fmt::format("nft insert rule inet filter input {} dport {} accept",
                         protocol, number);
    default:
      return fmt::format("iptables -I INPUT -p {} --dport {} -j ACCEPT",
                         protocol, number);
  }
}

template <class List>
std::string comma_list(const List& words) {
  return join_words({words.begin(), words.end()}, ", ");
}

void examine_public_ports(const Firewall& seen, const std::string& subject,
                          Diagnosis& out) {
  if (seen.public_ports().empty())
    return;
  auto more
    = static_cast<int64_t>(seen.public_port_count()) - seen.public_ports_size();
  add_finding(out, Finding::NOTE, "firewall", subject,
              fmt::format("at {}, the public can reach {}{}",
                          comma_list(seen.public_addresses()),
                          comma_list(seen.public_ports()),
                          more > 0 ? fmt::format(", and {} more", more) : ""),
              "Close those that you do not mean to publish. A `hostPort` "
              "can pass the machine's firewall: let Agora choose that port.");
}

} // namespace

std::string open_ports_command(Firewall::Kind kind,
                               const std::vector<std::string>& ports) {
  std::vector<std::string> commands;
  std::ranges::transform(ports, std::back_inserter(commands),
                         std::bind_front(open_port_command, kind));
  if (kind == Firewall::FIREWALLD)
    commands.emplace_back("firewall-cmd --reload");
  return join_words(commands, " && ");
}

std::string admit_machine_command(Firewall::Kind kind) {
  switch (kind) {
    case Firewall::UFW:
      return "ufw allow from ADDRESS";
    case Firewall::FIREWALLD:
      return "firewall-cmd --permanent --zone=trusted --add-source=ADDRESS && "
             "firewall-cmd --reload";
    case Firewall::NFTABLES:
      return "nft insert rule inet filter input ip saddr ADDRESS accept";
    default:
      return "iptables -I INPUT -s ADDRESS -j ACCEPT";
  }
}

void examine_firewall(const Firewall& seen, const std::string& subject,
                      bool has_cut_paths, Diagnosis& out) {
  auto add = [&](Finding::Severity severity, const std::string& problem,
                 const std::string& remedy) {
    add_finding(out, severity, "firewall", subject, problem, remedy);
  };
  for (const auto& one : seen.problems())
    add(Finding::WARNING, one.text(), one.remedy());
  if (const auto& closed = seen.closed_ports(); !closed.empty())
    add(Finding::WARNING,
        "its firewall closes its balancer's " + comma_list(closed),
        "Unless that is meant, run `"
          + open_ports_command(seen.kind(), {closed.begin(), closed.end()})
          + "` there.");
  if (has_cut_paths && seen.kind() != Firewall::NONE)
    add(Finding::NOTE, "its firewall may be what keeps other machines out",
        "Run `" + admit_machine_command(seen.kind())
          + "` there, for each of them.");
  if (seen.exposes_tasks())
    add(Finding::NOTE,
        seen.blocks_bridge()
          ? "its address is public, so it leaves its firewall closed for apps "
            "on the bridge, which other machines may not reach"
          : "its address is public, and Agora keeps nobody from its tasks' "
            "ports there",
        "Run the agent as root with `task-ports = cluster`, and name balancers "
        "outside the cluster in `task-ports-from`.");
  examine_public_ports(seen, subject, out);
}

} // namespace agora::doctor
