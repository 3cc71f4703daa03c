// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/rule_keeper.hpp"

#include "actors/agent/firewall/exposure.hpp"
#include "actors/agent/firewall/socket_listing.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/replace_file.hpp"
#include "runtime/contract/assigned_ports.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/host_sockets.hpp"
#include "runtime/process/process_identity.hpp"
#include "runtime/process/user_lookup.hpp"

#include <algorithm>
#include <unistd.h>

namespace agora::firewall {

namespace {

using network::RuleState;

constexpr std::chrono::seconds watch_interval{1};
constexpr std::chrono::seconds lookup_interval{30};
constexpr std::chrono::seconds change_timeout{120};

/// Protobuf's maps have no erase_if.
template <class Map, class Predicate>
bool erase_entries(Map& map, Predicate is_gone) {
  auto size = map.size();
  for (auto at = map.begin(); at != map.end();)
    at = is_gone(at->first, at->second) ? map.erase(at) : std::next(at);
  return map.size() != size;
}

bool share_host_port(const RuleState::Guest& one,
                     const RuleState::Guest& other) {
  for (const auto& first : one.mappings())
    for (const auto& second : other.mappings())
      if (first.host_port() == second.host_port()
          && first.is_udp() == second.is_udp())
        return true;
  return false;
}

/// Discovery faces the public, and must not be able to close SSH.
void spare_ssh(std::vector<RuleState::Socket>& sockets) {
  constexpr uint16_t ssh_port = 22;
  auto is_ssh = [](const RuleState::Socket& socket) {
    return socket.port() == ssh_port;
  };
  if (std::ranges::none_of(sockets, is_ssh))
    return;
  auto holders = list_sockets({{ssh_port}}, socket_selection::servers);
  if (!holders || std::ranges::count(*holders, 0U, &host_socket::uid) > 0)
    std::erase_if(sockets, is_ssh);
}

std::vector<RuleState::Socket>
read_sockets(const std::filesystem::path& directory) {
  std::string text;
  for (const auto* name : {service_sockets_file, dns_sockets_file})
    if (std::error_code ignored;
        std::filesystem::is_regular_file(directory / name, ignored))
      text += read_small_file(directory / name) + ",";
  auto sockets = parse_sockets(text);
  spare_ssh(sockets);
  return sockets;
}

} // namespace

RuleState resume_state(RuleState stored, const std::string& boot) {
  if (!boot.empty() && stored.boot_id() == boot)
    return stored;
  RuleState fresh;
  fresh.set_boot_id(boot);
  // Other machines need this one's DNS also while no master answers.
  if (stored.has_machines())
    *fresh.mutable_machines() = stored.machines();
  *fresh.mutable_names() = stored.names();
  return fresh;
}

std::vector<std::string> resolve_machines(
  const network::Machines& hosts, RuleState& state,
  const std::function<std::vector<std::string>(const std::string&)>& resolve) {
  auto known = std::exchange(*state.mutable_names(), {});
  std::vector<std::string> unresolved;
  std::set<std::string> all;
  for (const auto& host : hosts.hosts()) {
    auto addresses = resolve(host);
    if (addresses.empty()) {
      unresolved.push_back(host);
      addresses.assign(known[host].hosts().begin(), known[host].hosts().end());
    }
    if (addresses != std::vector{host})
      (*state.mutable_names())[host].mutable_hosts()->Add(addresses.begin(),
                                                          addresses.end());
    all.insert(addresses.begin(), addresses.end());
  }
  state.mutable_machines()->mutable_hosts()->Assign(all.begin(), all.end());
  return unresolved;
}

rule_keeper::rule_keeper(rule_settings settings, std::filesystem::path file)
  : settings_(std::move(settings)), file_(std::move(file)) {
  auto boot = read_boot_id();
  if (!state_.ParseFromString(read_small_file(file_)))
    state_.Clear();
  state_ = resume_state(std::move(state_), boot ? *boot : "");
  if (settings_.scope == port_scope::open)
    state_.clear_assigned();
  // Release 0.24 has stored the service ports among those of tasks.
  erase_entries(*state_.mutable_assigned(), [](uint32_t, const auto& owner) {
    return owner == ":balancer";
  });
}

void rule_keeper::start() {
  auto is_public
    = std::ranges::any_of(network::link_addresses(), network::is_public_address,
                          &network::link_address::address);
  const guard lock{mutex_};
  if (std::error_code ignored;
      ::geteuid() == 0
      && (is_public || settings_.scope != port_scope::open
          || std::filesystem::exists(file_, ignored)))
    note_change();
}

void rule_keeper::note_change() {
  ++revision_;
  if (!thread_.joinable())
    thread_ = std::jthread{std::bind_front(&rule_keeper::keep, this)};
  changed_.notify_all();
}

status rule_keeper::await_change(guard& lock) {
  note_change();
  return await_revision(lock);
}

status rule_keeper::await_revision(guard& lock) {
  if (!changed_.wait_for(lock, change_timeout, [this, wanted = revision_] {
        return applied_ >= wanted;
      }))
    return fail(errc::timeout, "nft or iptables does not end");
  return outcome_.table;
}

// -- changes ------------------------------------------------------------------

void rule_keeper::hold_ports(const std::string& container,
                             const std::set<uint32_t>& assigned,
                             const ranges& others) {
  if (settings_.scope == port_scope::open || others.empty())
    return;
  const guard lock{mutex_};
  auto& all = *state_.mutable_assigned();
  auto has_opened = erase_entries(all, [&](uint32_t port, const auto& owner) {
    return owner == container || others.contains(port);
  });
  for (auto port : assigned)
    all[port] = container;
  if (has_opened || !assigned.empty())
    note_change();
}

status rule_keeper::await_held_ports() {
  guard lock{mutex_};
  auto err = await_revision(lock);
  return err ? fail(errc::launch_failed,
                    "cannot close its ports to strangers: " + text_of(err)
                      + "; install nftables, or set `task-ports = open`")
             : status{};
}

void rule_keeper::release_ports(const std::string& container) {
  if (settings_.scope == port_scope::open)
    return;
  const guard lock{mutex_};
  if (erase_entries(*state_.mutable_assigned(),
                    [&](uint32_t, const auto& owner) {
                      return owner == container;
                    }))
    note_change();
}

void rule_keeper::set_machines(const network::Machines& machines) {
  const guard lock{mutex_};
  new_machines_ = machines;
  note_change();
}

void rule_keeper::note_network_change(std::optional<uint32_t> before) {
  // Each transaction adds one, so more is somebody else's.
  if (!before || rules_generation() != *before + 1)
    return;
  const guard lock{mutex_};
  if (own_generations_.last != *before)
    own_generations_.first = *before;
  own_generations_.last = *before + 1;
}

bool rule_keeper::takes_guests(bool maps_udp) {
  if (!can_load_)
    can_load_ = can_load_table(settings_);
  return can_load_ && (!maps_udp || !find_host_program("conntrack").empty());
}

status rule_keeper::add_guest(const std::string& owner,
                              const RuleState::Guest& guest) {
  guard lock{mutex_};
  // One whose clean-up has failed must not take its successor's traffic.
  erase_entries(*state_.mutable_guests(), [&](const auto&, const auto& old) {
    return share_host_port(old, guest)
           || (guest.has_address() && old.address() == guest.address());
  });
  (*state_.mutable_guests())[owner] = guest;
  auto err = await_change(lock);
  return err && guest.has_address()
           ? fail(errc::launch_failed, "cannot load its rules: " + text_of(err))
           : status{};
}

void rule_keeper::remove_guest(const std::string& owner) {
  guard lock{mutex_};
  // After a failure, the thread tries again.
  if (state_.mutable_guests()->erase(owner) > 0)
    static_cast<void>(await_change(lock));
}

void rule_keeper::set_network(
  const std::optional<RuleState::Network>& network) {
  guard lock{mutex_};
  if ((network ? network->SerializeAsString() : "")
      == state_.network().SerializeAsString())
    return;
  state_.clear_network();
  if (network)
    *state_.mutable_network() = *network;
  static_cast<void>(await_change(lock));
}

// -- the thread ---------------------------------------------------------------

void rule_keeper::look_up_machines(guard& lock) {
  hosts_ = *std::exchange(new_machines_, {});
  RuleState found;
  *found.mutable_names() = state_.names();
  lock.unlock();
  unresolved_ = resolve_machines(hosts_, found, network::addresses_of);
  lock.lock();
  state_.mutable_machines()->Swap(found.mutable_machines());
  state_.mutable_names()->swap(*found.mutable_names());
  lookup_due_ = std::chrono::steady_clock::now() + lookup_interval;
  if (!unresolved_.empty())
    logfmt::warn("machines not resolved count={} first={}", unresolved_.size(),
                 unresolved_.front());
}

/// Only one name at a time, since each task's start waits for this thread.
void rule_keeper::retry_lookup(guard& lock) {
  std::rotate(unresolved_.begin(), unresolved_.begin() + 1, unresolved_.end());
  lock.unlock();
  auto addresses = network::addresses_of(unresolved_.front());
  lock.lock();
  lookup_due_ = std::chrono::steady_clock::now() + lookup_interval;
  if (addresses.empty() || new_machines_)
    return;
  new_machines_ = hosts_;
  ++revision_;
}

void rule_keeper::follow_discovery(guard& lock) {
  lock.unlock();
  auto sockets = wants_machines() ? read_sockets(settings_.discovery_dir)
                                  : std::vector<RuleState::Socket>{};
  lock.lock();
  if (std::ranges::equal(sockets, state_.sockets(), {},
                         &RuleState::Socket::SerializeAsString,
                         &RuleState::Socket::SerializeAsString))
    return;
  state_.mutable_sockets()->Assign(sockets.begin(), sockets.end());
  ++revision_;
}

void rule_keeper::keep(const std::stop_token& stop) {
  kernel_rules kernel{settings_};
  std::chrono::steady_clock::time_point watch_due;
  auto has_work = [&] {
    return applied_ < revision_;
  };
  // The last changes of an agent that ends are still carried out.
  for (guard lock{mutex_}; has_work() || !stop.stop_requested();
       changed_.wait_until(lock, stop, watch_due, has_work)) {
    auto now = std::chrono::steady_clock::now();
    kernel.skip(own_generations_);
    auto surveys = applied_ == 0 || (now >= watch_due && kernel.is_outdated());
    if (now >= watch_due) {
      watch_due = now + watch_interval;
      follow_discovery(lock);
    }
    if (!unresolved_.empty() && now >= lookup_due_)
      retry_lookup(lock);
    auto has_changed = has_work();
    auto revision = revision_;
    if (new_machines_)
      look_up_machines(lock);
    if (!has_changed && !surveys)
      continue;
    auto state = state_;
    lock.unlock();
    if (has_changed) {
      make_directories(file_.parent_path(), 0700);
      if (auto err = replace_file(file_, state.SerializeAsString()))
        logfmt::warn("machine rules not stored reason={}", text_of(err));
    }
    kernel.apply(state, surveys);
    lock.lock();
    if (const auto& err = kernel.outcome().table; err && !outcome_.table)
      logfmt::warn("machine rules not loaded reason={}", text_of(err));
    outcome_ = kernel.outcome();
    applied_ = revision;
    changed_.notify_all();
  }
}

// -- reports ------------------------------------------------------------------

std::vector<doctor::Firewall::Problem> rule_keeper::problems() const {
  auto all = outcome_.problems;
  if (outcome_.table) {
    auto& one = all.emplace_back();
    one.set_text("it cannot load the rules that map and guard tasks' ports: "
                 + text_of(outcome_.table));
    one.set_remedy("Install nftables, and run the agent as root.");
  }
  if (wants_machines() && state_.machines().hosts().empty() && !new_machines_) {
    auto& one = all.emplace_back();
    one.set_text("it cannot tell the cluster's machines from strangers, since "
                 "no leader has named them");
    one.set_remedy("Connect it to a leader, or set `task-ports = advertised`.");
  }
  return all;
}

doctor::Firewall rule_keeper::report() const {
  machine_sockets machine{network::link_addresses(), list_servers(), {}};
  if (auto user = look_up_user("agora-discovery"))
    machine.balancer = user->uid;
  const guard lock{mutex_};
  auto in_force = state_;
  if (outcome_.table) {
    in_force.clear_assigned();
    in_force.clear_sockets();
  }
  auto made = describe_exposure(settings_, in_force, outcome_.rules, machine);
  for (auto& one : problems())
    *made.add_problems() = std::move(one);
  return made;
}

std::map<std::string, double> rule_keeper::metrics() const {
  const guard lock{mutex_};
  return {
    {"firewall/guarded_ports",
     outcome_.table ? 0
                    : static_cast<double>(state_.assigned().size()
                                          + state_.sockets().size())},
    {"firewall/problems", static_cast<double>(problems().size())},
    {"firewall/restorations", static_cast<double>(outcome_.restorations)}};
}

} // namespace agora::firewall
