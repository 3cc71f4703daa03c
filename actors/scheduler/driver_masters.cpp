// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/driver_masters.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace agora {

namespace {

void dial_learned(framework_driver_ptr self,
                  std::vector<node_address> addresses) {
  auto& state = self->state;
  if (addresses.empty())
    return;
  for (auto& address : addresses)
    spdlog::info("master learned address={}", to_string(address));
  state.known.dialed(state.connect(self->system(), framework_driver_actor{self},
                                   std::move(addresses)));
}

void learn_masters(framework_driver_ptr self, session_number number,
                   const session::Leadership& what) {
  auto& state = self->state;
  if (!state.connect || !state.masters.contains(number))
    return;
  auto news = state.known.said(what, state.leaders.chosen().has_value(),
                               number == state.number);
  for (auto& connector : news.end)
    self->send_exit(connector, caf::exit_reason::user_shutdown);
  dial_learned(self, std::move(news.dial));
}

/// Sees to it that the machine works with the master that leads, if there is
/// one, and with no other. The sessions to the others stay open, and idle.
void follow_leader(framework_driver_ptr self) {
  auto& state = self->state;
  if (state.machine->ended())
    return;
  auto now = self->clock().now();
  auto& leader = state.leaders.chosen();
  auto stays = leader ? leader->number == state.number
                          && leader->leads_with == state.leads_with
                      : state.number == 0;
  if (!stays) {
    state.session = nullptr;
    state.number = 0;
    state.backlog = {};
    state.machine->session_down(now);
    if (leader) {
      spdlog::info("leader found epoch={}", to_string(leader->leads_with));
      state.session = state.masters.at(leader->number).session;
      state.number = leader->number;
      state.leads_with = leader->leads_with;
      state.machine->session_up(now);
    }
  }
  // Others have named whom while one led that leads no more.
  if (!leader && state.connect)
    dial_learned(self, state.known.leader_lost());
  state.machine->leaderless(leader ? 0 : state.masters.size(), now);
}

void warn_if_outdated(framework_driver_ptr self, session_number number,
                      epoch claimed) {
  auto& leaders = self->state.leaders;
  if (leaders.outdated(number))
    spdlog::warn(
      "master ignored: it leads with an old epoch epoch={} newest={}",
      to_string(claimed), to_string(leaders.newest()));
}

/// Whether there is a session to a master of this driver's cluster.
bool has_own_masters(const framework_driver_state& state) {
  return std::any_of(state.masters.begin(), state.masters.end(),
                     [&](auto& one) {
                       return one.second.cluster == state.cluster;
                     });
}

/// Their connectors do, and then they say anew what they are.
void dial_foreign_again(framework_driver_ptr self) {
  for (auto& [number, session] : std::exchange(self->state.foreign, {}))
    self->send(session, session_close{fail(errc::wrong_cluster,
                                           "the framework has lost its own "
                                           "cluster, and looks again")});
}

/// Whether masters of `cluster` are this driver's. Epochs of two clusters do
/// not compare: one that was made anew begins low, and has to tell the
/// framework that it does not know it. So the driver has one cluster, for as
/// long as it has a session with a master of it.
bool follow_cluster(framework_driver_ptr self, const std::string& cluster) {
  auto& state = self->state;
  if (cluster.empty() || cluster == state.cluster)
    return true;
  if (!state.cluster.empty() && has_own_masters(state))
    return false;
  state.cluster = cluster;
  dial_foreign_again(self); // Some may be of this one.
  // Who is left belongs to none yet, and so does not lead.
  state.leaders = {};
  for (auto& [number, master] : state.masters)
    state.leaders.opened(number, {}, self->clock().now());
  return true;
}

void ignore_foreign(framework_driver_ptr self, session_number number,
                    const session_actor& session, const std::string& cluster) {
  auto& state = self->state;
  spdlog::warn("master ignored: it belongs to another cluster cluster={} "
               "own={}",
               cluster, state.cluster);
  state.foreign.emplace(number, session);
}

/// Own masters that were lost may only restart: others are looked at when none
/// has come back by then.
constexpr std::chrono::seconds foreign_patience{60};

void await_own_masters(framework_driver_ptr self) {
  auto& state = self->state;
  if (has_own_masters(state))
    return;
  state.own_lost = self->clock().now();
  self->delayed_send(self, foreign_patience, caf::tick_atom::value);
}

} // namespace

void master_up(framework_driver_ptr self, const session_up& news,
               const session_actor& session) {
  auto& state = self->state;
  // It may be where a master of ours has been. The session stays, or it would
  // be dialed again and again.
  if (!follow_cluster(self, news.peer_cluster))
    return ignore_foreign(self, news.number, session, news.peer_cluster);
  if (!state.leaders.opened(news.number, news.peer_epoch,
                            self->clock().now())) {
    self->send(session, session_close{fail(errc::limit_reached,
                                           "this framework is told of too many "
                                           "masters")});
    return;
  }
  spdlog::info("session open cluster={}", news.peer_cluster);
  state.masters.emplace(news.number, driver_master{session, news.peer_cluster});
  warn_if_outdated(self, news.number, news.peer_epoch);
  follow_leader(self);
}

void master_down(framework_driver_ptr self, const session_down& news) {
  auto& state = self->state;
  state.foreign.erase(news.number);
  if (state.masters.erase(news.number) == 0)
    return;
  // Who is not reached now is said once more.
  state.unreached.clear();
  state.leaders.closed(news.number, self->clock().now());
  spdlog::log(news.number == state.number ? spdlog::level::warn
                                          : spdlog::level::info,
              "session lost reason=\"{}\"", text_of(news.reason));
  follow_leader(self);
  await_own_masters(self);
}

void reconsider_foreign(framework_driver_ptr self) {
  auto& state = self->state;
  if (has_own_masters(state)
      || self->clock().now() < state.own_lost + foreign_patience)
    return;
  dial_foreign_again(self);
}

void master_said(framework_driver_ptr self, session_number number,
                 const session::Leadership& what) {
  auto& state = self->state;
  auto found = state.masters.find(number);
  if (found == state.masters.end())
    return;
  auto now = self->clock().now();
  // It belonged to none when the session was opened.
  if (found->second.cluster.empty()) {
    if (!follow_cluster(self, what.cluster_id())) {
      ignore_foreign(self, number, found->second.session, what.cluster_id());
      state.masters.erase(found);
      state.leaders.closed(number, now);
      return follow_leader(self);
    }
    found->second.cluster = what.cluster_id();
  }
  epoch claimed{what.epoch().generation(), what.epoch().term()};
  if (state.leaders.said(number, what.leads(), claimed, now)) {
    warn_if_outdated(self, number, claimed);
    follow_leader(self);
  }
  learn_masters(self, number, what);
}

void master_not_reached(framework_driver_ptr self, const dial_failed& news) {
  auto& state = self->state;
  auto first = state.unreached.insert(news.address).second;
  spdlog::log(first ? spdlog::level::warn : spdlog::level::info,
              "master not reached, trying on address={} reason=\"{}\"",
              news.address, text_of(news.reason));
  // One of several may be away.
  if (state.masters.empty())
    state.machine->dial_failed(news.reason, self->clock().now());
}

} // namespace agora
