// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/network_actor.hpp"
#include "actors/container_messages.hpp"
#include "runtime/workers/run_job.hpp"

#include <caf/typed_event_based_actor.hpp>

namespace agora::network {

using network_actor
  = caf::typed_actor<caf::reacts_to<view_change>, caf::reacts_to<task_wait>,
                     caf::reacts_to<lease_end>,
                     // INTERNAL: a timer.
                     caf::reacts_to<actor_continuation>>;

/// Each message, timer and result of a job is a `turn`, which ends by starting
/// the work that has become due.
class network_state {
public:
  static inline const char* name = "cluster network";

  network_actor::pointer self = nullptr;
  std::shared_ptr<network_books> books;
  std::shared_ptr<network_effects> effects;
  std::chrono::milliseconds timeout{};

  void turn(const std::function<void()>& step);
  void follow(const view_change& change);
  void add_waiter(task_wait wait);
  void note_lease_end();

  /// A plan in flight is completed, the view is stored, and the flows of ended
  /// leases are cleared.
  void stop();

private:
  struct waiter {
    task_wait wait;
    caf::actor_clock::time_point deadline;
  };

  network_machine& machine() const {
    return books->machine;
  }

  caf::actor_clock::time_point now() const {
    return self->clock().now();
  }

  void after(caf::timespan delay, std::function<void()> step);

  /// As run_job(), with `then` as a turn.
  template <class Value, class Work, class Then>
  void run(job_lane& lane, Work work, Then then) {
    run_job(
      self, lane,
      [work = std::move(work)](const std::stop_token& stop) -> result<Value> {
        return work(stop);
      },
      [this, then = std::move(then)](result<Value> outcome) {
        turn([&] {
          then(outcome);
        });
      });
  }

  /// One write at a time: a failed one must be known before the next append.
  void keep_view();

  // -- tasks ------------------------------------------------------------------

  void announce(const task_wait& wait);
  void await_linger();

  /// Unset while it must wait.
  std::optional<status> answer_for(const waiter& waiting) const;

  void answer_waiters();

  /// Without an agent, as when `agorad local` cleans up after its nodes.
  void remove_unused_rules(std::function<void(const status&)> done);

  // -- the kernel -------------------------------------------------------------

  void keep_kernel();

  /// A machine may have died while nobody here used it, and must not get the
  /// connections of the rounds that it takes to find that out.
  /// @returns whether the plan must wait.
  bool greet_strangers();

  void apply_plan();
  void take_applied(kernel_plan plan);
  void take_pings(kernel_findings& found);

  /// A network that is not in use has nothing in the kernel to check.
  void watch_kernel();

  // -- the machine ------------------------------------------------------------

  void keep_surveying();

  /// @param survey It ends when surveys_ has moved on.
  void watch_machine(uint64_t survey, const cluster::NetworkSettings& settings);

  /// Apart and seldom, because the site's name servers may be down.
  void look_up_servers(uint64_t survey,
                       const cluster::NetworkSettings& settings);

  // -- connections ------------------------------------------------------------

  /// The delay lets many changes share one walk of the kernel's flows.
  void keep_checking();

  /// As run(), on the lane of flows. No check starts until it has ended.
  template <class Value, class Work, class Then>
  void run_clearing(Work work, Then then) {
    ++clearings_;
    run<Value>(flows_, std::move(work),
               [this, then = std::move(then)](result<Value>& outcome) {
                 --clearings_;
                 then(outcome ? std::move(*outcome) : Value{});
               });
  }

  void clear_lease_flows();
  void move_flows();
  void check_drains();
  void start_probe(const Probe& probe);

  bool is_active_ = false;
  bool is_stopping_ = false;
  bool is_storing_ = false;

  std::vector<waiter> waiters_;
  caf::actor_clock::time_point linger_end_;
  bool has_wait_timer_ = false;
  bool has_linger_timer_ = false;

  /// The last plan that has worked, without its rules.
  kernel_plan in_force_;
  /// The subnets of the used peers that have been greeted.
  std::set<ipv4> greeted_;
  uint64_t pings_serial_ = 0;
  caf::actor_clock::time_point retry_due_;
  std::string logged_problem_;
  bool is_applying_ = false;
  bool is_damaged_ = false;
  bool must_restore_ = false;
  bool watches_kernel_ = false;

  uint64_t surveys_ = 0;
  std::optional<std::string> surveyed_settings_;
  std::optional<node_layout> trial_;
  std::optional<survey_findings> surveyed_;

  size_t clearings_ = 0;
  bool has_stale_flows_ = false;
  bool has_ended_leases_ = false;
  bool has_check_timer_ = false;
  bool checks_drains_ = false;

  /// Each may take two seconds, and the leader waits for five.
  static constexpr size_t probes_limit = 4;

  job_lane rules_{"network rules"};
  job_lane file_{"network view"};
  job_lane flows_{"network flows"};
  job_lane probes_{"network probes", {.waiting = probes_limit}};
  job_lane lookups_{"name lookups"};
  job_lane kernel_watch_{"network watch", {.is_watch = true}};
  job_lane machine_watch_{"machine watch", {.is_watch = true}};
};

} // namespace agora::network
