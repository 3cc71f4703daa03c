// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "runtime/base/ids.hpp"
#include "runtime/base/result.hpp"

#include "agora/v1/frameworks.pb.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace agora {

/// How long a master keeps the tasks of a framework whose scheduler is gone,
/// unless the framework says otherwise: one week, so that a scheduler that
/// dies on Friday evening finds its tasks on Monday. (What is not set on the
/// wire counts as 0: the tasks end with the connection.)
inline constexpr std::chrono::seconds default_failover_timeout
  = std::chrono::hours{24 * 7};

/// What a driver holds, and how long it waits.
struct driver_limits {
  /// Calls kept while there is no subscription. A further KILL, RECONCILE, ...
  /// is refused; a further acknowledgement is dropped, since the update comes
  /// again.
  size_t queued_calls = 10'000;

  /// One call, in bytes; a session carries bodies of 16 MiB.
  size_t call_bytes = size_t{8} << 20;

  /// Calls that travel together, in bytes; one call may be larger.
  size_t body_bytes = size_t{1} << 20;

  /// Tasks that are watched for reconciliation. Tasks beyond it work, but the
  /// driver does not ask after them by itself.
  size_t watched_tasks = 1'000'000;

  /// Offers that are rescinded when the session is lost; the master refuses
  /// older ones all the same. And as many that were declined, and are declined
  /// again if another master offers them.
  size_t tracked_offers = 100'000;

  /// Tasks asked after at once, and in one call.
  size_t reconcile_round = 10'000;
  size_t reconcile_call = 1'000;

  /// Until an unanswered question is asked again; doubles from the first to
  /// the last. A new leader answers only when the task's agent has attached.
  std::chrono::milliseconds reconcile_first{1'000};
  std::chrono::milliseconds reconcile_last{60'000};

  /// For a master to answer SUBSCRIBE; then its session is closed, and opened
  /// anew.
  std::chrono::milliseconds subscribe_timeout{30'000};

  /// For a TEARDOWN to be confirmed; then the driver ends without.
  std::chrono::milliseconds teardown_timeout{10'000};

  /// Events that the scheduler has at once; the others wait in the driver. For
  /// each answer CAF looks through all requests that are open.
  size_t handed_events = 64;

  /// For the scheduler to handle one event. An update that took longer is not
  /// acknowledged, and so comes again.
  std::chrono::milliseconds handler_timeout{30'000};

  /// Requests about the framework's state that are not answered, and the bytes
  /// of their keys and values; a further one is refused. A change that was sent
  /// counts until a master has answered it, even if its requester gave up.
  size_t state_requests = 1'000;
  size_t state_bytes = size_t{32} << 20;

  /// Of one such request.
  size_t state_request_bytes = size_t{8} << 20;

  /// Those of them that a master has at once; the others wait in the driver.
  /// One is always sent.
  size_t state_in_flight = 64;
  size_t state_in_flight_bytes = size_t{2} << 20;

  /// Prefixes that are watched. What is known of their keys, and not of their
  /// values, stays in memory.
  size_t state_watches = 64;

  /// Until a watch that the master refused, or did not answer, begins anew.
  std::chrono::milliseconds state_watch_retry{1'000};

  /// Between the heartbeats of an active driver with a key or a parent, and how
  /// long it waits for the master's before it gives the session up.
  std::chrono::milliseconds heartbeat_interval{1'000};
  std::chrono::milliseconds heartbeat_timeout{4'000};
};

/// Where a scheduler stands with the master.
struct scheduler_role {
  enum class kind : uint8_t { disconnected, standby, active };

  kind what = kind::disconnected;
  /// For a standby: how the active scheduler subscribed. It has no id while
  /// there is none.
  v1::FrameworkInfo holder = {};
};

/// What a parent tells the scheduler of a managed framework.
struct managed_identity {
  framework_id id;
  /// It takes the place of "*" in all calls.
  std::string role;
  /// The parent's task that the scheduler runs as.
  std::string task;
  /// See v1::Lineage.
  std::string path = {};
};

/// What a driver is told when it starts.
struct driver_options {
  /// Name and user must be set; with an id, the driver takes over from an
  /// earlier scheduler of the framework. An unset failover_timeout becomes
  /// default_failover_timeout.
  v1::FrameworkInfo info;

  /// The scheduler sends its ACKNOWLEDGE calls itself. Otherwise the driver
  /// does, after the scheduler's handler has returned.
  bool explicit_acknowledgements = false;

  /// Called with the framework's id when the master has given one, before the
  /// scheduler hears of it: no task is ever launched under an id that was not
  /// kept. Called with an empty id when a TEARDOWN was confirmed. An error ends
  /// the driver. Runs on the driver's thread; see keep_framework_id().
  std::function<status(const framework_id& id)> keep_id;

  /// Ends the driver if no master that leads was reached for so long before the
  /// first subscription; zero tries for ever.
  std::chrono::milliseconds give_up_after{0};

  /// Names this driver among all of the framework's, so that what it asks of
  /// the framework's state is done once however often it is sent, and that it
  /// cannot come back when another one has taken its place. A first
  /// subscription whose answer was lost is known by it. Never the same for two
  /// drivers, of whatever frameworks. 0: drawn by chance.
  uint64_t state_client = 0;

  driver_limits limits;

  /// Names the framework in place of its id. Of all schedulers with one key,
  /// one gets SUBSCRIBED; the others stand by until it is lost.
  std::string key = {};

  /// Called on the driver's thread when the role changes, before the scheduler
  /// gets the events that follow from it.
  std::function<void(const scheduler_actor&, const scheduler_role&)> on_role
    = {};
  /// Set if a parent runs this scheduler. It overrides `info.id`, `key` and
  /// `give_up_after`. The scheduler gets HEARTBEAT events, and the driver ends
  /// if it does not handle an event within `limits.handler_timeout`.
  std::optional<managed_identity> managed = {};

  /// Ends the driver when it meets a cluster that was restored from a backup
  /// since it subscribed. For a scheduler that keeps its stored state in memory.
  bool ends_at_restore = false;

  /// Lets a task's updates arrive together, in order, instead of each after the
  /// acknowledgement of the one before. Only the last of them has a uuid. If it
  /// is not acknowledged, all of them come again, or only the task's end if that
  /// is among them.
  bool pipelined_updates = false;

  /// Sends the leader this process's actors and lanes every few seconds, for
  /// `agora runtime`. run_framework sets it.
  bool reports_runtime = false;
};

} // namespace agora
