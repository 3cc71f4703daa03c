// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "actors/scheduler/state_client.hpp"
#include "actors/scheduler/state_watches.hpp"

#include <caf/response_promise.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace agora {

/// The part of a framework driver that deals with the framework's state: hands
/// requests to a state_client and its watches, and their answers to whoever
/// asked. Lives in the driver's actor, which brings its messages and its time.
class state_desk {
public:
  using self_pointer = caf::scheduled_actor*;
  using time_point = state_client::time_point;

  /// A longer timeout becomes this one.
  static constexpr std::chrono::hours longest_timeout{24};

  /// Changes for a watcher.
  struct news {
    state_watcher_actor watcher;
    state_changes changes;
  };

  state_desk(uint64_t client, const driver_limits& limits);

  // -- requests: see framework_state_actor ------------------------------------

  caf::result<state_value> fetch(self_pointer self, fetch_state& what);
  caf::result<uint64_t> store(self_pointer self, store_state& what);
  caf::result<uint64_t> erase(self_pointer self, erase_state& what);
  caf::result<uint64_t> transact(self_pointer self, transact_state& what);
  caf::result<state_list> list(self_pointer self, list_state& what);
  caf::result<uint64_t> watch(self_pointer self, watch_state& what,
                              const state_watcher_actor& watcher);
  caf::result<void> unwatch(self_pointer self, const unwatch_state& what);

  // -- from the driver --------------------------------------------------------

  /// Whether the driver is subscribed; said after each of its inputs.
  void follow(bool subscribed, time_point now);

  /// What the master says of the state; takes it out.
  void receive(session::MasterToScheduler& body, time_point now);

  void tick(time_point now);

  /// An actor that the driver monitors has ended.
  void watcher_down(const caf::actor_addr& who, time_point now);

  /// The driver ends: everything fails with this.
  void end(const status& reason);

  // -- to the driver ----------------------------------------------------------

  /// Answers those whose requests have been answered.
  void answer(time_point now);

  /// For watchers, in order; takes them out. Before answer().
  std::vector<news> take_news();

  /// The number by which masters know the driver.
  uint64_t client() const {
    return client_.client();
  }

  bool has_requests() const {
    return client_.has_requests();
  }

  /// For the master, in order; takes them out.
  std::vector<session::StateRequest> take_requests() {
    return client_.take_requests();
  }

  /// When tick() is due next, if ever.
  std::optional<time_point> next_wakeup() const;

private:
  /// What a requester is waiting for.
  enum class answer_kind { value, version, list };

  struct requester {
    caf::response_promise promise;
    answer_kind kind;
    std::string key;
  };

  struct watcher_entry {
    state_watcher_actor watcher;
    /// Until the watcher was told what there is.
    std::optional<caf::response_promise> promise;
  };

  template <class T>
  caf::result<T> submit(self_pointer self, session::StateRequest request,
                        std::chrono::milliseconds timeout, answer_kind kind,
                        std::string key);

  void answer_one(requester& who, state_client::outcome& what);
  void collect(time_point now);
  void watch_begun(state_watches::begun& what);

  state_client client_;
  state_watches watches_;
  bool subscribed_ = false;
  bool ended_ = false;
  std::map<state_client::ticket, requester> requesters_;
  /// Answered, and their requesters not told yet.
  std::vector<state_client::outcome> answered_;
  std::map<std::string, watcher_entry> watchers_;
  std::set<caf::actor_addr> monitored_;
};

} // namespace agora
