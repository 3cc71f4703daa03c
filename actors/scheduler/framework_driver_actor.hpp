// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "actors/scheduler/driver_machine.hpp"
#include "actors/scheduler/state_desk.hpp"
#include "actors/session/master_sessions.hpp"
#include "actors/session/send_backlog.hpp"
#include "runtime/base/wakeup_timer.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace agora {

/// Spawns the framework's scheduler, which sends its calls to `driver`. Called
/// on a thread of CAF's when the driver starts.
using scheduler_factory = std::function<scheduler_actor(
  caf::actor_system& system, const framework_driver_actor& driver)>;

/// Spawns the connectors that bring sessions to `driver`, one for each master:
/// those that the framework was told of if `named` is empty, otherwise these,
/// which the cluster names besides. Tests leave it out and play the sessions
/// themselves.
using connect_function = std::function<std::vector<dialed_node>(
  caf::actor_system& system, const framework_driver_actor& driver,
  std::vector<node_address> named)>;

struct framework_driver_state {
  static inline const char* name = "framework-driver";

  /// A body of the master of which the scheduler has not handled every event;
  /// its answer opens the master's window again.
  struct open_body {
    size_t unhandled = 0;
    caf::response_promise consumed;
  };

  std::optional<driver_machine> machine;
  std::optional<state_desk> desk;
  driver_limits limits;
  bool explicit_acknowledgements = false;
  std::function<status(const framework_id& id)> keep_id;
  /// What keep_id was told last, or the id that the driver began with.
  framework_id kept_id;
  decltype(driver_options::on_role) on_role;
  scheduler_actor scheduler;
  master_sessions masters;
  /// The cluster of each of them; empty as long as it belongs to none.
  std::map<session_number, std::string> clusters;
  /// Sessions to masters of other clusters, which are ignored.
  std::map<session_number, session_actor> foreign;
  /// When the last master of its own was lost.
  std::chrono::steady_clock::time_point own_lost;
  /// The cluster that `masters` knows epochs of.
  std::string cluster;
  /// While the leader's session is full, the scheduler gets no events.
  send_backlog backlog;
  struct waiting_event {
    v1::scheduler::Event event;
    /// The body that it came in, if any.
    std::shared_ptr<open_body> body;
  };
  /// Events that the scheduler gets when it has handled earlier ones. The
  /// master's are bounded by the session's window, the driver's own by the
  /// offers and tasks that it keeps.
  std::deque<waiting_event> waiting;
  /// Events that the scheduler has and has not handled yet.
  size_t handed = 0;
  /// Events that it has handled in time.
  uint64_t handled = 0;
  bool flush_scheduled = false;
  wakeup_timer timer;
  /// Unset without driver_options::reports_runtime.
  std::optional<std::chrono::steady_clock::time_point> next_runtime_report;
};

/// FRAMEWORK DRIVER: see actors/interfaces.hpp. Spawns its scheduler, and ends
/// with it: a scheduler that quits leaves its tasks running, up to the failover
/// timeout, unless it sent TEARDOWN before. If the driver has to end first
/// (ERROR from the master), the scheduler gets that event as its last and then
/// an exit message.
///
/// Ends normally, or with the error that the master or the scheduler gave.
complete_driver_actor::behavior_type framework_driver(
  complete_driver_actor::stateful_pointer<framework_driver_state> self,
  driver_options options, scheduler_factory factory, connect_function connect);

} // namespace agora
