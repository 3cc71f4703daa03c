// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/kernel_network.hpp"

#include "actors/agent/network/kernel/socket_address.hpp"
#include "actors/agent/network/kernel/tracked_flows.hpp"
#include "actors/agent/network/kernel/tunnel_links.hpp"
#include "actors/agent/network/rule_chains.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/network/network_programs.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <fcntl.h>
#include <random>

namespace agora::network {

namespace {

constexpr const char* forwarding_setting = "/proc/sys/net/ipv4/ip_forward";

/// For a step without which the network still works.
void attempt(const std::string& command, std::string input = {}) {
  if (auto err = run_command(command, std::move(input)))
    logfmt::warn("network command failed command={} reason={}", command,
                 text_of(err));
}

bool is_dropped(ipv4 sentinel) {
  const unique_fd sender{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  const socket_address to{sentinel, 9};
  return !sender || ::sendto(sender.get(), "", 0, 0, to.get(), to.size()) < 0;
}

RuleState::Network to_message(const node_layout& layout) {
  RuleState::Network made;
  made.set_range(layout.range.text());
  made.set_own(layout.own.text());
  made.set_port(layout.port);
  if (layout.encrypts && layout.has_tunnel)
    made.set_wireguard_device(layout.wireguard_device());
  return made;
}

} // namespace

void kernel_network::inherit(const subnet& own) {
  layout_ = node_layout{{}, {}, own};
  layout_->has_tunnel = true;
}

/// A machine has one tunnel, for which two agents would fight.
status kernel_network::claim_machine(const node_layout& layout) {
  if (machine_lock_)
    return {};
  // Each network namespace counts as a machine.
  struct stat space {};
  ::stat("/proc/thread-self/ns/net", &space);
  make_directories("/run/agora", 0755);
  auto path = fmt::format("/run/agora/network-{}.lock", space.st_ino);
  unique_fd lock{::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
  if (!lock || ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0)
    return fail(errc::conflict,
                "cannot lock " + path
                  + ": only one agent of a machine can join other machines");
  machine_lock_ = std::move(lock);
  // The table of an earlier agent would drop the packets of newer peers.
  for (const auto& line : output_lines("nft list tables ip"))
    if (line.starts_with("table ip agora_") && !line.ends_with(layout.table())
        && !run_command("nft list chain" + line.substr(line.find(' '))
                        + " guard_tunnel"))
      attempt("nft delete " + line);
  return {};
}

status kernel_network::load_rules(std::string script) {
  if (script.empty())
    return {};
  // A deletion makes nft wait for the kernel, so old sentinels go in batches.
  auto next = sentinel_ + 1;
  if (next % 64 == 0)
    script += fmt::format("flush set ip {} sentinels\n", layout_->table());
  if (sentinel_ == 0 || next % 64 == 0)
    next = 0x7f000001 | (std::random_device{}() & 0xffff00);
  script += fmt::format("add element ip {} sentinels {{ {} }}\n",
                        layout_->table(), ipv4_text(next));
  auto generation = firewall::rules_generation();
  if (auto err = run_command("nft -f -", std::move(script)))
    return fail(code_of(err), "cannot load its rules: " + text_of(err));
  machine_rules_.note_network_change(generation);
  sentinel_ = next;
  return {};
}

status kernel_network::load_peers(const node_layout& layout,
                                  const std::vector<peer_node>& peers) {
  auto before = std::exchange(peers_, std::nullopt);
  if (!read_small_file(forwarding_setting).starts_with('1')
      && !write_small_file(forwarding_setting, "1"))
    return fail(errc::io_failed, "cannot set the sysctl net.ipv4.ip_forward");
  machine_rules_.set_network(to_message(layout));
  status err;
  if (layout.has_tunnel)
    err = before ? change_peers(layout, *before, peers, key_file_)
                 : set_up_tunnel(layout, peers, key_file_);
  if (err)
    return fail(code_of(err), "cannot set up its tunnel: " + text_of(err));
  peers_ = peers;
  return {};
}

void kernel_network::remove() {
  auto old = *layout_;
  layout_.reset();
  attempt("nft -f -", removal_script(old.table()));
  machine_rules_.set_network({});
}

status kernel_network::apply(const kernel_plan& plan) {
  const auto& wanted = plan.layout;
  auto has_tunnel = wanted && wanted->has_tunnel;
  // The tunnel goes first and comes last, so it is never without its guards.
  if (!has_tunnel && layout_ && layout_->has_tunnel) {
    remove_tunnel(layout_->own);
    machine_lock_.reset();
  }
  if (layout_ && (!wanted || wanted->own != layout_->own))
    remove();
  if (!wanted)
    return {};
  if (auto err = has_tunnel ? claim_machine(*wanted) : status{})
    return err;
  if (std::exchange(layout_, wanted) != wanted)
    peers_.reset();
  if (auto err = load_rules(plan.rules.script))
    return err;
  // Flows that began without the rules would never be translated.
  if (std::exchange(was_flushed_, false))
    forget_flows(list_flows([&](const tracked_flow& flow) {
      return flow.is_udp && wanted->own.contains(flow.client);
    }));
  return peers_ == plan.peers ? status{} : load_peers(*wanted, plan.peers);
}

bool kernel_network::is_intact() {
  if (!layout_ || !peers_)
    return true;
  was_flushed_ = !is_dropped(sentinel_);
  if (was_flushed_ || read_small_file(forwarding_setting).starts_with('0')
      || (!peers_->empty() && routes_.may_have_changed()
          && !has_tunnel_routes(*layout_, *peers_))
      || (!peers_->empty() && layout_->encrypts
          && !has_diversion(*layout_, peers_->front())))
    peers_.reset();
  return peers_.has_value();
}

} // namespace agora::network
