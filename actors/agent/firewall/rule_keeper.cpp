// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/rule_keeper.hpp"

#include "actors/agent/firewall/exposure.hpp"
#include "actors/agent/firewall/socket_listing.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/network/machine_network.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/host_sockets.hpp"
#include "runtime/process/process_identity.hpp"
#include "runtime/process/user_lookup.hpp"
#include "runtime/workers/await_callback.hpp"

#include <caf/send.hpp>

#include <algorithm>
#include <unistd.h>

namespace agora::firewall {

namespace {

using network::RuleState;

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

rule_keeper::rule_keeper(rule_settings settings, std::filesystem::path file)
  : settings_(std::move(settings)),
    file_(std::move(file)),
    effects_(make_rule_effects(settings_, file_)) {
  auto& state = snapshot_.state;
  auto boot = read_boot_id();
  if (!state.ParseFromString(read_small_file(file_)))
    state.Clear();
  state = resume_state(std::move(state), boot ? *boot : "");
  if (settings_.scope == port_scope::open)
    state.clear_assigned();
  // Release 0.24 has stored the service ports among those of tasks.
  erase_entries(*state.mutable_assigned(), [](uint32_t, const auto& owner) {
    return owner == ":balancer";
  });
}

void rule_keeper::spawn_actor(caf::actor_system& system) {
  actor_ = spawn_rule_actor(system, snapshot_.state, effects_,
                            [self = shared_from_this()](rule_snapshot latest) {
                              const std::lock_guard guard{self->mutex_};
                              self->snapshot_ = std::move(latest);
                            });
}

void rule_keeper::stop_actor() {
  caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown);
}

void rule_keeper::start() {
  auto is_public
    = std::ranges::any_of(network::link_addresses(), network::is_public_address,
                          &network::link_address::address);
  if (std::error_code ignored;
      ::geteuid() == 0
      && (is_public || settings_.scope != port_scope::open
          || std::filesystem::exists(file_, ignored)))
    send_change([](RuleState&) {
      return true;
    });
}

void rule_keeper::send_change(state_change change) {
  caf::anon_send(actor_, rule_edit{std::move(change)});
}

status rule_keeper::await_change(state_change change) {
  return await_callback([&](auto done) {
    caf::anon_send(actor_, rule_edit{std::move(change), std::move(done), true});
  });
}

// -- changes ------------------------------------------------------------------

void rule_keeper::hold_ports(const std::string& container,
                             const std::set<uint32_t>& assigned,
                             const ranges& others) {
  if (settings_.scope == port_scope::open || others.empty())
    return;
  send_change([=](RuleState& state) {
    auto& all = *state.mutable_assigned();
    auto has_opened = erase_entries(all, [&](uint32_t port, const auto& owner) {
      return owner == container || others.contains(port);
    });
    for (auto port : assigned)
      all[port] = container;
    return has_opened || !assigned.empty();
  });
}

void rule_keeper::after_held_ports(std::function<void(const status&)> done) {
  caf::anon_send(
    actor_,
    rule_edit{{}, [done = std::move(done)](const status& err) {
                done(err ? fail(
                       errc::launch_failed,
                       "cannot close its ports to strangers: " + text_of(err)
                         + "; install nftables, or set `task-ports = open`")
                         : status{});
              }});
}

void rule_keeper::release_ports(const std::string& container) {
  if (settings_.scope == port_scope::open)
    return;
  send_change([container](RuleState& state) {
    return erase_entries(*state.mutable_assigned(),
                         [&](uint32_t, const auto& owner) {
                           return owner == container;
                         });
  });
}

void rule_keeper::set_machines(const network::Machines& machines) {
  caf::anon_send(actor_, machine_list{machines});
}

void rule_keeper::note_network_change(std::optional<uint32_t> before) {
  // Each transaction adds one, so more is somebody else's.
  if (before && rules_generation() == *before + 1)
    effects_->skip_generation(*before);
}

bool rule_keeper::takes_guests(bool maps_udp) {
  if (!can_load_)
    can_load_ = can_load_table(settings_);
  return can_load_ && (!maps_udp || !find_host_program("conntrack").empty());
}

status rule_keeper::add_guest(const std::string& owner,
                              const RuleState::Guest& guest) {
  auto err = await_change([=](RuleState& state) {
    // One whose clean-up has failed must not take its successor's traffic.
    erase_entries(*state.mutable_guests(), [&](const auto&, const auto& old) {
      return share_host_port(old, guest)
             || (guest.has_address() && old.address() == guest.address());
    });
    (*state.mutable_guests())[owner] = guest;
    return true;
  });
  return err && guest.has_address()
           ? fail(errc::launch_failed, "cannot load its rules: " + text_of(err))
           : status{};
}

void rule_keeper::remove_guest(const std::string& owner) {
  // After a failure, the actor tries again.
  static_cast<void>(await_change([owner](RuleState& state) {
    return state.mutable_guests()->erase(owner) > 0;
  }));
}

void rule_keeper::set_network(
  const std::optional<RuleState::Network>& network) {
  static_cast<void>(await_change([network](RuleState& state) {
    if ((network ? network->SerializeAsString() : "")
        == state.network().SerializeAsString())
      return false;
    state.clear_network();
    if (network)
      *state.mutable_network() = *network;
    return true;
  }));
}

// -- reports ------------------------------------------------------------------

std::vector<doctor::Firewall::Problem> rule_keeper::problems() const {
  auto all = snapshot_.outcome.problems;
  if (snapshot_.outcome.table) {
    auto& one = all.emplace_back();
    one.set_text("it cannot load the rules that map and guard tasks' ports: "
                 + text_of(snapshot_.outcome.table));
    one.set_remedy("Install nftables, and run the agent as root.");
  }
  if (wants_machines() && snapshot_.state.machines().hosts().empty()
      && !snapshot_.awaits_machines) {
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
  const std::lock_guard guard{mutex_};
  auto in_force = snapshot_.state;
  if (snapshot_.outcome.table) {
    in_force.clear_assigned();
    in_force.clear_sockets();
  }
  auto made
    = describe_exposure(settings_, in_force, snapshot_.outcome.rules, machine);
  for (auto& one : problems())
    *made.add_problems() = std::move(one);
  return made;
}

std::map<std::string, double> rule_keeper::metrics() const {
  const std::lock_guard guard{mutex_};
  return {{"firewall/guarded_ports",
           snapshot_.outcome.table
             ? 0
             : static_cast<double>(snapshot_.state.assigned().size()
                                   + snapshot_.state.sockets().size())},
          {"firewall/problems", static_cast<double>(problems().size())},
          {"firewall/restorations",
           static_cast<double>(snapshot_.outcome.restorations)}};
}

} // namespace agora::firewall
