// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/health/health_checker_actor.hpp"

#include "actors/container/pause_ends.hpp"

#include <caf/send.hpp>

#include <utility>

namespace agora {

namespace {

using checker_ptr
  = health_checker_actor::stateful_pointer<health_checker_state>;

constexpr std::chrono::seconds ports_verify_timeout{10};

void send_check_report(checker_ptr self, const check_report& report) {
  if (auto agent = caf::actor_cast<agent_actor>(self->state.agent))
    self->send(agent, report);
}

struct check_performer {
  checker_ptr self;
  health_checker_state& state;

  void operator()(const network_probe& probe) const {
    if (!state.probe)
      return self->send(
        self, probe_done{probe.attempt, probe.scheme == "tcp" ? 0 : 200, {}});
    state.probe(probe, [weak = self->address()](probe_done result) {
      if (auto checker = caf::actor_cast<health_checker_actor>(weak))
        caf::anon_send(checker, std::move(result));
    });
  }

  void operator()(container_start& command) const {
    self->send(state.containers, std::move(command),
               container_owner_actor{self});
  }

  void operator()(container_signal& signal) const {
    self->send(state.containers, std::move(signal));
  }

  void operator()(containers_forget& ended) const {
    self->send(state.containers, std::move(ended));
  }

  void operator()(check_report& report) const {
    if (report.port_owner.empty())
      return send_check_report(self, report);
    // A foreign process may have answered the check. Failures take this way
    // too, so that they do not overtake a success.
    self
      ->request(state.containers, ports_verify_timeout,
                ports_verify{report.port_owner})
      .then(
        [actor = self, report](caf::ok_atom) {
          send_check_report(actor, report);
        },
        [actor = self, report](const caf::error& reason) {
          if (code_of(reason) != errc::conflict)
            send_check_report(actor, report);
        });
  }
};

void perform_checks(checker_ptr self) {
  auto& state = self->state;
  for (auto& output : state.checks.take_outputs())
    std::visit(check_performer{self, state}, output);
  if (auto at = state.checks.next_deadline(); state.timer.arm(at))
    self->scheduled_send(self, *at, caf::tick_atom::value);
}

} // namespace

health_checker_actor::behavior_type
health_checker(checker_ptr self, const agent_actor& agent,
               containerizer_actor containers, network_prober probe,
               std::shared_ptr<container_host> host) {
  self->state.host = std::move(host);
  self->state.agent = agent.address();
  self->state.containers = std::move(containers);
  self->state.probe = std::move(probe);
  self->state.checks.was_paused_since
    = std::bind_front(&pause_ends::is_after, &pause_ends::of_process());
  return {
    [self](const container_events& update) {
      for (const auto& event : update.events)
        self->state.checks.container_changed(event, self->clock().now());
      perform_checks(self);
    },
    [self](checks_start& what) {
      for (auto& check : what.health_checks)
        if (check.from_image() && self->state.host)
          self->state.host->complete_check(what.context.parent, check);
      self->state.checks.start(std::move(what), self->clock().now());
      perform_checks(self);
    },
    [self](const checks_stop& what) {
      self->state.checks.stop(what.task);
      perform_checks(self);
    },
    [self](const probe_done& result) {
      self->state.checks.attempt_ended(result, self->clock().now());
      perform_checks(self);
    },
    [self](caf::tick_atom) {
      auto now = self->clock().now();
      self->state.timer.fired(now);
      self->state.checks.tick(now);
      perform_checks(self);
    },
  };
}

} // namespace agora
