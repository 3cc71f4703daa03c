// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/network_effects.hpp"

#include "actors/agent/network/kernel/kernel_network.hpp"
#include "actors/agent/network/kernel/peer_pings.hpp"
#include "actors/agent/network/kernel/tunnel_links.hpp"
#include "runtime/base/stoppable_sleep.hpp"
#include "runtime/network/machine_network.hpp"

#include <algorithm>
#include <mutex>
#include <utility>

namespace agora::network {

namespace {

class linux_network_effects final : public network_effects {
public:
  linux_network_effects(agent_network_settings settings,
                        const network_view& stored,
                        std::shared_ptr<firewall::rule_keeper> rules,
                        std::shared_ptr<address_leases> leases,
                        dns_resolver::router router)
    : settings_(std::move(settings)),
      rules_(std::move(rules)),
      leases_(std::move(leases)),
      router_(std::move(router)) {
    if (const auto* own = stored.own_node())
      kernel_.inherit(
        address_plan{*stored.settings()}.subnet_of(own->subnet()));
  }

  result<bool> apply(const kernel_plan& plan, bool restores) override {
    const std::lock_guard guard{mutex_};
    if (!found_.is_intact && !restores)
      return false;
    found_.is_intact = true;
    auto no_names = run_resolver(plan.layout);
    if (auto no_rules = kernel_.apply(plan); no_rules || no_names)
      return no_rules ? no_rules : no_names;
    layout_ = plan.layout;
    pinged_ = layout_ ? plan.pinged : ping_targets{};
    return true;
  }

  kernel_findings greet(std::vector<peer_node> peers) override {
    const std::lock_guard guard{mutex_};
    std::erase_if(peers, [&](const peer_node& peer) {
      return !pings_.is_stranger(peer);
    });
    // A round before the next plan would forget them otherwise.
    std::ranges::copy(peers, std::back_inserter(pinged_.used));
    if (!peers.empty())
      pings_.greet(peers);
    read_pings();
    return found_;
  }

  kernel_findings watch_kernel(const std::stop_token& stop) override {
    std::unique_lock lock{mutex_};
    while (!check_kernel() && layout_) {
      lock.unlock();
      auto is_stopped = !sleep_unless_stopped(stop, check_interval);
      lock.lock();
      if (is_stopped)
        break;
    }
    return found_;
  }

  survey_findings watch_machine(const cluster::NetworkSettings& settings,
                                const std::optional<node_layout>& trial,
                                const std::optional<survey_findings>& known,
                                const std::stop_token& stop) override {
    for (;;) {
      if (routes_.may_have_changed() || !known)
        overlap_ = overlapping_route(address_plan{settings}.range());
      facts_ = survey_machine(settings_, settings, overlap_, facts_);
      survey_findings found{facts_, host_name_servers()};
      if (trial)
        found.handshakes = list_handshakes(*trial);
      if (found != known || !sleep_unless_stopped(stop, survey_interval))
        return found;
    }
  }

  status store_view(const view_write& write) override {
    return write_view(settings_.view_file(), write);
  }

  void clear_lease_flows() override {
    leases_->clear_flows();
  }

private:
  /// @returns whether the findings have changed.
  bool check_kernel() {
    auto is_damaged = found_.is_intact && !kernel_.is_intact();
    if (is_damaged)
      found_.is_intact = false;
    auto now = std::chrono::steady_clock::now();
    if (now < pings_due_ && layout_)
      return is_damaged;
    pings_due_ = now + peer_pings::interval;
    pings_.next_round(layout_.value_or(node_layout{}), pinged_);
    return read_pings() || is_damaged;
  }

  /// @returns whether the findings have changed.
  bool read_pings() {
    if (found_.unheard == pings_.unheard()
        && std::ranges::equal(found_.problems, pings_.problems(),
                              [](const auto& old, const auto& latest) {
                                return old.kind() == latest.kind()
                                       && old.agent_id() == latest.agent_id();
                              }))
      return false;
    ++found_.serial;
    found_.problems = pings_.problems();
    found_.unheard = pings_.unheard();
    return true;
  }

  status run_resolver(const std::optional<node_layout>& layout) {
    auto address = layout ? layout->gateway() : 0;
    if (std::exchange(resolver_address_, address) != address)
      resolver_.reset();
    if (!layout || resolver_)
      return {};
    auto started
      = dns_resolver::start(ipv4_text(address), resolver_port, router_);
    if (!started)
      return started.error();
    resolver_ = std::move(*started);
    return {};
  }

  const agent_network_settings settings_;
  const std::shared_ptr<firewall::rule_keeper> rules_;
  const std::shared_ptr<address_leases> leases_;
  const dns_resolver::router router_;

  /// Only watch_machine uses these three.
  machine_facts facts_;
  route_watch routes_;
  std::string overlap_;

  /// For the rest: the watch must not judge the kernel in the middle of a plan.
  std::mutex mutex_;
  kernel_network kernel_{settings_.key_file(), *rules_};
  /// These two are of the last plan that has worked.
  std::optional<node_layout> layout_;
  ping_targets pinged_;
  peer_pings pings_;
  std::chrono::steady_clock::time_point pings_due_;
  kernel_findings found_;
  ipv4 resolver_address_ = 0;
  std::unique_ptr<dns_resolver> resolver_;
};

} // namespace

std::shared_ptr<network_effects> make_network_effects(
  agent_network_settings settings, const network_view& stored,
  std::shared_ptr<firewall::rule_keeper> rules,
  std::shared_ptr<address_leases> leases, dns_resolver::router router) {
  return std::make_shared<linux_network_effects>(
    std::move(settings), stored, std::move(rules), std::move(leases),
    std::move(router));
}

} // namespace agora::network
