// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/network_driver.hpp"

#include "actors/agent/network/neighbour_table.hpp"
#include "actors/agent/network/task_sockets.hpp"
#include "actors/agent/network/tracked_flows.hpp"
#include "actors/agent/network/tunnel_links.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/network/machine_network.hpp"

#include <algorithm>
#include <utility>

namespace agora::network {

namespace {

using steady = std::chrono::steady_clock;

/// For flushed rules, drains and stale flows, while there can be any.
constexpr std::chrono::milliseconds check_interval{250};
constexpr std::chrono::seconds survey_interval{5};
constexpr std::chrono::seconds lookup_interval{60};
constexpr std::chrono::seconds retry_pause{1};
/// Each may take two seconds, and the leader waits for five.
constexpr size_t probes_limit = 4;

/// Releases a lock while it lives.
class unlocked {
public:
  explicit unlocked(std::unique_lock<std::mutex>& lock) : lock_(lock) {
    lock_.unlock();
  }

  unlocked(const unlocked&) = delete;
  unlocked& operator=(const unlocked&) = delete;

  ~unlocked() {
    lock_.lock();
  }

private:
  std::unique_lock<std::mutex>& lock_;
};

template <class Work>
auto without(std::unique_lock<std::mutex>& lock, Work work) {
  const unlocked meanwhile{lock};
  return work();
}

/// Whether `due` has come. If so, it moves on by `interval`.
bool has_come(steady::time_point& due, steady::duration interval) {
  auto now = steady::now();
  if (now < due)
    return false;
  due = now + interval;
  return true;
}

} // namespace

network_driver::network_driver(agent_network_settings settings,
                               firewall::rule_keeper& rules)
  : settings_(std::move(settings)),
    rules_(rules),
    leases_(forget_flows_of),
    store_(settings_.work_dir / "network" / "view"),
    machine_(store_.load()),
    kernel_(settings_.key_file(), rules) {
  const auto& view = machine_.inputs().view;
  if (const auto* own = view.own_node())
    kernel_.inherit(address_plan{*view.settings()}.subnet_of(own->subnet()));
}

void network_driver::start_threads() {
  if (kernel_thread_.joinable() || !machine_.inputs().view.settings())
    return;
  kernel_thread_
    = std::jthread{std::bind_front(&network_driver::keep_kernel, this)};
  slow_thread_
    = std::jthread{std::bind_front(&network_driver::do_slow_work, this)};
}

void network_driver::notify() {
  changed_.notify_all();
  has_news_ = true;
  if (wake_)
    wake_();
}

// -- the agent ----------------------------------------------------------------

void network_driver::start(std::function<void()> wake) {
  const guard lock{mutex_};
  wake_ = std::move(wake);
  if (wake_)
    rules_.start();
  start_threads();
}

void network_driver::receive(const std::string& update) {
  Update part;
  if (!part.ParseFromString(update))
    return logfmt::error("unreadable network update ignored");
  if (part.has_machines())
    return rules_.set_machines(part.machines());
  const guard lock{mutex_};
  auto whole = machine_.receive(std::move(part));
  if (!whole)
    return;
  if (auto err = store_.add(*whole, machine_.inputs().view))
    logfmt::warn("network view not stored reason={}", text_of(err));
  for (const auto& probe : whole->probes())
    if (probes_.size() < probes_limit)
      probes_.push_back(probe);
  has_new_drains_ = has_new_drains_ || !whole->draining().empty();
  start_threads();
  notify();
}

void network_driver::disconnect() {
  const guard lock{mutex_};
  machine_.disconnect();
  must_ask_for_machines_ = rules_.wants_machines();
}

std::optional<std::string> network_driver::take_report() {
  if (must_ask_for_machines_.exchange(false)) {
    Report request;
    request.set_wants_machines(true);
    const guard lock{mutex_};
    notify();
    return request.SerializeAsString();
  }
  if (!has_news_.exchange(false))
    return std::nullopt;
  const guard lock{mutex_};
  auto report = machine_.take_report(steady::now());
  return report ? std::optional{report->SerializeAsString()} : std::nullopt;
}

std::string network_driver::firewall_report() const {
  auto report = rules_.report();
  guard lock{mutex_};
  if (auto layout = machine_.layout()) {
    auto table = without(
      lock, std::bind_front(read_neighbour_table, layout->machine.address));
    const auto& inputs = machine_.inputs();
    if (auto problem
        = find_neighbour_problem(table, inputs.peers, inputs.members.size()))
      *report.add_problems() = std::move(*problem);
  }
  return report.SerializeAsString();
}

// -- tasks --------------------------------------------------------------------

void network_driver::adopt(const Member& member,
                           const std::filesystem::path& space) {
  const guard lock{mutex_};
  spaces_[member.address()] = space;
  machine_.add_member(member);
}

status network_driver::await(guard& lock, const identity& who,
                             const std::function<bool()>& is_done) {
  auto deadline = steady::now() + settings_.cni.timeout;
  do {
    machine_.expect(who, steady::now());
    notify();
    if (changed_.wait_for(lock, retry_pause, is_done))
      return {};
  } while (wake_ && steady::now() < deadline);
  auto problem = machine_.problem();
  return fail(errc::timeout,
              problem.empty()
                ? "no leading master has answered; see `agora network`"
                : problem);
}

result<node_layout> network_driver::prepare(const identity& who) {
  guard lock{mutex_};
  if (!machine_.inputs().view.settings())
    return fail(errc::launch_failed,
                "it is not enabled: run `agora network enable`");
  if (auto err = await(lock, who, [&] {
        return machine_.layout() || !machine_.problem().empty();
      }))
    return err;
  auto layout = machine_.layout();
  if (auto problem = machine_.problem(); !layout || !problem.empty())
    return fail(errc::launch_failed, "this agent cannot join: " + problem);
  return *layout;
}

status network_driver::admit(const Member& member,
                             const std::filesystem::path& space) {
  adopt(member, space);
  guard lock{mutex_};
  return await(lock, identity_of(member.identity()), [&] {
    return machine_.is_admitted(member);
  });
}

status network_driver::release(const Member& member) {
  guard lock{mutex_};
  if (machine_.remove_member(member, steady::now()))
    spaces_.erase(member.address());
  // Without an agent, as when `agorad local` cleans up after its nodes.
  if (!kernel_thread_.joinable())
    return machine_.inputs().members.empty() ? kernel_.apply({}) : status{};
  // A successor at this address starts only after a later plan, so a failure
  // here leaves it no rights.
  notify();
  changed_.wait_for(lock, retry_pause, [&] {
    return !machine_.needs_plan();
  });
  return {};
}

void network_driver::clear_flows_soon() {
  guard lock{mutex_};
  has_ended_leases_ = true;
  changed_.notify_all();
  if (slow_thread_.joinable())
    return;
  lock.unlock();
  leases_.clear_flows();
}

// -- the kernel's thread ------------------------------------------------------

status network_driver::run_resolver(const std::optional<node_layout>& layout) {
  auto address = layout ? layout->gateway() : 0;
  if (std::exchange(resolver_address_, address) != address)
    resolver_.reset();
  if (!layout || resolver_)
    return {};
  auto started = dns_resolver::start(
    ipv4_text(address), resolver_port,
    [this](const std::string& client, const std::string& name) {
      const guard lock{mutex_};
      return route_name(machine_.inputs(), servers_,
                        parse_ipv4(client).value_or(0), name);
    });
  if (!started)
    return started.error();
  resolver_ = std::move(*started);
  return {};
}

void network_driver::ping_peers(guard& lock) {
  without(lock, [&] {
    pings_.next_round(in_force_.layout.value_or(node_layout{}),
                      in_force_.layout ? in_force_.pinged : ping_targets{});
  });
  if (machine_.set_peer_problems(pings_.problems(), pings_.unheard()))
    notify();
}

/// A machine may have died while nobody here used it, and must not get the
/// connections of the rounds that it takes to find that out.
void network_driver::greet_strangers(guard& lock) {
  // An update can come during a greeting. No peer is greeted twice.
  while (in_force_.layout) {
    std::vector<peer_node> strangers;
    // No route leads to a peer that has only just joined.
    for (const auto& one : machine_.pinged().used)
      if (pings_.is_stranger(one)
          && std::ranges::find(in_force_.peers, one) != in_force_.peers.end())
        strangers.push_back(one);
    if (strangers.empty())
      return;
    without(lock, [&] {
      pings_.greet(strangers);
    });
    machine_.set_peer_problems(pings_.problems(), pings_.unheard());
  }
}

bool network_driver::apply_plan(guard& lock) {
  auto plan = machine_.plan();
  auto err = without(lock, [&] {
    auto no_names = run_resolver(plan.layout);
    auto no_rules = kernel_.apply(plan);
    return no_rules ? no_rules : no_names;
  });
  machine_.applied(plan, err ? text_of(err) : "");
  if (!err) {
    has_stale_flows_
      = std::exchange(plan.rules, {}).unroutes || has_stale_flows_;
    in_force_ = std::move(plan);
  }
  notify();
  return !err;
}

void network_driver::keep_kernel(const std::stop_token& stop) {
  steady::time_point check_due;
  steady::time_point pings_due;
  steady::time_point retry_due;
  std::string problem;
  auto has_work = [&] {
    return machine_.needs_plan() && steady::now() >= retry_due;
  };
  // A network that is not in use has nothing in the kernel to check.
  auto next_due = [&] {
    return in_force_.layout || machine_.needs_plan()
             ? check_due
             : steady::now() + survey_interval;
  };
  for (guard lock{mutex_}; !stop.stop_requested();
       changed_.wait_until(lock, stop, next_due(), has_work)) {
    if (has_come(check_due, check_interval) && !kernel_.is_intact()) {
      logfmt::warn("network rules or routes were removed; restoring them");
      machine_.forget_kernel();
      retry_due = {};
    }
    if (has_come(pings_due, peer_pings::interval))
      ping_peers(lock);
    if (has_work())
      greet_strangers(lock);
    if (has_work() && !apply_plan(lock))
      retry_due = steady::now() + retry_pause;
    if (auto now = machine_.problem();
        std::exchange(problem, now) != now && !now.empty())
      logfmt::warn("agent takes no task on the cluster network reason={}", now);
  }
}

// -- the slow thread ----------------------------------------------------------

void network_driver::survey(guard& lock) {
  auto settings = machine_.inputs().view.settings();
  if (!settings)
    return;
  auto is_new = machine_.needs_facts();
  servers_.host = without(lock, [&] {
    if (routes_.may_have_changed() || is_new)
      overlap_ = overlapping_route(address_plan{*settings}.range());
    facts_ = survey_machine(settings_, *settings, overlap_, facts_);
    return host_name_servers();
  });
  machine_.set_facts(facts_, *settings);
  auto layout = in_force_.layout.value_or(node_layout{});
  machine_.set_handshakes(
    layout.tries_wireguard && layout.has_tunnel
      ? without(lock, std::bind_front(list_handshakes, layout))
      : std::set<std::string>{});
  notify();
  // Last and seldom, because the site's name servers may be down.
  if (has_come(lookups_due_, lookup_interval) || is_new)
    servers_.mesos
      = without(lock, std::bind_front(mesos_name_servers, *settings));
}

void network_driver::move_flows(guard& lock) {
  auto own = in_force_.layout->own;
  auto range = in_force_.layout->range;
  // A UDP client with a fixed port would stay with its instance for ever. An
  // unanswered SYN would send its port's next connections there for minutes.
  // Name lookups, and host ports of other networks, are translated too.
  auto is_movable = [&](const tracked_flow& flow) {
    return (flow.is_udp || flow.is_unanswered) && flow.has_translated_target
           && own.contains(flow.client) && range.contains(flow.server)
           && flow.server != gateway_of(own.first);
  };
  auto flows = without(lock, std::bind_front(list_flows, is_movable));
  std::set<ipv4> servers;
  for (const auto& flow : flows)
    servers.insert(flow.server);
  servers = unrouted_among(machine_.inputs(), std::move(servers));
  std::erase_if(flows, [&](const tracked_flow& flow) {
    return !servers.contains(flow.server);
  });
  without(lock, std::bind_front(forget_flows, std::move(flows)));
}

void network_driver::leave_former_primaries(guard& lock) {
  auto claimants = claimants_by_address(machine_.inputs().view);
  if (claimants.empty())
    return;
  auto spaces = spaces_;
  without(lock, [&] {
    std::map<ipv4, std::vector<tracked_flow>> by_client;
    for (auto& flow : list_flows([&](const tracked_flow& one) {
           auto found = claimants.find(one.target);
           return found != claimants.end() && spaces.contains(one.client)
                  && !found->second.contains(one.server);
         }))
      by_client[flow.client].push_back(std::move(flow));
    // In this order, the client's reset still reaches the server.
    for (const auto& [client, flows] : by_client) {
      abort_connections(spaces.at(client), flows);
      forget_flows(flows);
    }
  });
}

void network_driver::check_drains(guard& lock) {
  has_new_drains_ = false;
  for (auto address : std::set{machine_.draining()}) {
    auto found = spaces_.find(address);
    if (found != spaces_.end()
        && without(lock,
                   std::bind_front(has_inbound_connection, found->second)))
      continue;
    machine_.report_idle(address);
    notify();
  }
}

void network_driver::run_probe(guard& lock, const Probe& probe) {
  ProbeResult outcome;
  outcome.set_id(probe.id());
  auto from = identity_of(probe.from());
  std::filesystem::path space;
  for (const auto& [address, member] : machine_.inputs().members)
    if (identity_of(member.identity()) == from) {
      outcome.set_source(address);
      space = spaces_.at(address);
    }
  if (auto found = machine_.inputs().view.resolve(from, probe.host());
      found && !found->empty())
    outcome.set_resolved(found->front());
  auto target = outcome.has_resolved() ? outcome.resolved() : probe.address();
  auto gateway = in_force_.layout ? in_force_.layout->gateway() : 0;
  outcome.set_error(without(lock, [&]() -> std::string {
    if (target == 0)
      return "the name has no address";
    if (auto problem
        = outcome.has_resolved() ? try_connection(space, gateway, 53) : "";
        !problem.empty()) {
      outcome.set_code(codes::lookup_failed);
      return fmt::format(
        "the task cannot reach its resolver, at port {} of its agent: {}",
        resolver_port, problem);
    }
    return try_connection(space, target, static_cast<uint16_t>(probe.port()));
  }));
  machine_.report_probe(std::move(outcome));
  notify();
}

void network_driver::clear_flows(guard& lock) {
  if (std::exchange(has_stale_flows_, false) && in_force_.layout) {
    move_flows(lock);
    leave_former_primaries(lock);
  }
  if (std::exchange(has_ended_leases_, false))
    without(lock, std::bind_front(&address_leases::clear_flows, &leases_));
}

void network_driver::do_slow_work(const std::stop_token& stop) {
  steady::time_point survey_due;
  // Unset while there is nothing to check. The delay lets many changes share
  // one walk of the kernel's flows.
  std::optional<steady::time_point> check_due;
  auto needs_check = [&] {
    return has_stale_flows_ || has_ended_leases_
           || !machine_.draining().empty();
  };
  auto has_work = [&] {
    return machine_.needs_facts() || !probes_.empty() || has_new_drains_
           || (!check_due && needs_check());
  };
  for (guard lock{mutex_}; !stop.stop_requested(); changed_.wait_until(
         lock, stop, check_due.value_or(survey_due), has_work)) {
    if (has_come(survey_due, survey_interval) || machine_.needs_facts())
      survey(lock);
    check_drains(lock);
    if (check_due && steady::now() >= *check_due) {
      check_due.reset();
      clear_flows(lock);
    }
    for (const auto& probe : std::exchange(probes_, {}))
      run_probe(lock, probe);
    if (!check_due && needs_check())
      check_due = steady::now() + check_interval;
  }
  leases_.clear_flows();
}

} // namespace agora::network
