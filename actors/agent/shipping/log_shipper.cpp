// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/shipping/log_shipper.hpp"

#include "actors/agent/shipping/delivery_machine.hpp"
#include "runtime/workers/run_job.hpp"

#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <random>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::otlp::Source)

namespace agora {

namespace {

/// How often it looks for new lines.
constexpr std::chrono::milliseconds shipping_interval{1'000};

using shipper_actor = caf::typed_actor<
  // From the agent, as shipped_sources::take() describes them.
  caf::reacts_to<otlp::Source>, caf::reacts_to<containers_forget>,
  caf::reacts_to<containers_known>,
  // INTERNAL: time for the next batch.
  caf::reacts_to<caf::tick_atom>>;

/// One batch is in flight at a time: it is read, sent, and then committed.
struct shipper_state {
  static inline const char* name = "log shipper";

  log_shipper::sender send;
  wall_clock clock;
  std::shared_ptr<shipping_report> report;
  /// Only the jobs of `files` use it, one at a time and in order.
  std::shared_ptr<shipped_sources> sources;
  delivery_machine machine;
  bool is_stopping = false;
  job_lane files{"shipped files",
                 {.waiting = 2 * shipped_sources::sources_limit}};
  /// Apart, so that new tasks are recorded while the receiver hangs.
  job_lane requests{"log receiver", {.grace = std::chrono::seconds{3}}};
};

using shipper_self = shipper_actor::stateful_pointer<shipper_state>;
using shared_batch = std::shared_ptr<const log_batch>;

/// Runs `change(sources)` after all earlier changes, and then `then(status)`.
template <class Change, class Then>
void change_sources(shipper_self self, Change change, Then then) {
  run_job(
    self, self->state.files,
    [sources = self->state.sources,
     change = std::move(change)](const std::stop_token&) {
      std::invoke(change, *sources);
      return status{};
    },
    std::move(then));
}

template <class Update>
void update_sources(shipper_self self, Update update) {
  change_sources(
    self,
    [update = std::move(update)](shipped_sources& sources) {
      sources.take(update);
    },
    [self](const status& failure) {
      if (failure && std::is_same_v<Update, otlp::Source>)
        self->state.report->count("lost_sandboxes", 1);
    });
}

void await_batch(shipper_self self, std::chrono::milliseconds pause) {
  if (pause.count() == 0)
    self->send(self, caf::tick_atom::value);
  else
    self->delayed_send(self, pause, caf::tick_atom::value);
}

void commit_batch(shipper_self self, const shared_batch& batch) {
  if (batch->pages.empty())
    return await_batch(self, shipping_interval);
  change_sources(
    self,
    [batch](shipped_sources& sources) {
      sources.commit(*batch);
    },
    [self, more = batch->more](const status&) {
      await_batch(self, more ? std::chrono::milliseconds{} : shipping_interval);
    });
}

void end_delivery(shipper_self self, const shared_batch& batch,
                  const result<http_response>& answer,
                  bool is_notice_accepted) {
  auto& state = self->state;
  auto verdict = state.machine.judge(*batch, answer, is_notice_accepted,
                                     std::random_device{}());
  if (verdict.problem)
    state.report->set_problem(*verdict.problem, answer ? answer->body : "");
  if (verdict.retry_after)
    return await_batch(self, *verdict.retry_after);
  state.report->count("lines_rejected", verdict.rejected_lines);
  state.report->count("lines_sent", batch->lines - verdict.rejected_lines);
  commit_batch(self, batch);
}

void take_answer(shipper_self self, const shared_batch& batch,
                 const result<http_response>& answer) {
  auto& state = self->state;
  if (!state.machine.needs_notice(*batch, answer))
    return end_delivery(self, batch, answer, false);
  otlp::Source source;
  *source.mutable_resource() = batch->request.parts(0).resource();
  otlp::Request notice;
  otlp::add_lines(
    notice, source,
    {{to_nanoseconds(state.clock()) / 1'000, 1, "agora: lines were rejected"}});
  run_job(self, state.requests, std::bind_front(state.send, notice),
          [self, batch, answer](const result<http_response>& second) {
            end_delivery(self, batch, answer,
                         second && second->status / 100 == 2);
          });
}

void send_batch(shipper_self self, const result<shared_batch>& read) {
  // Nobody would commit these lines, so the next agent would repeat them.
  if (self->state.is_stopping)
    return;
  if (!read)
    return await_batch(self, shipping_interval);
  if ((*read)->lines == 0)
    return commit_batch(self, *read);
  run_job(
    self, self->state.requests,
    [send = self->state.send, batch = *read](const std::stop_token& stop) {
      return send(batch->request, stop);
    },
    std::bind_front(take_answer, self, *read));
}

void read_batch(shipper_self self) {
  run_job(
    self, self->state.files,
    [sources = self->state.sources,
     bytes = self->state.machine.batch_bytes()](const std::stop_token&) {
      return result<shared_batch>{
        std::make_shared<const log_batch>(sources->collect(bytes))};
    },
    std::bind_front(send_batch, self));
}

/// Waits for the queued changes. Without them, the next agent would miss the
/// output of the newest tasks, and repeat the last batch.
void stop_shipping(shipper_self self, const caf::exit_msg& exit) {
  self->state.is_stopping = true;
  // Its owner is gone, and a job does not keep an actor alive.
  const caf::strong_actor_ptr alive{self->ctrl()};
  change_sources(
    self, [](shipped_sources&) {},
    [self, alive, reason = exit.reason](const status&) {
      self->quit(reason);
    });
}

shipper_actor::behavior_type
shipper(shipper_self self, const std::filesystem::path& work_dir,
        log_shipper::sender send, wall_clock clock,
        const std::shared_ptr<shipping_report>& report) {
  auto& state = self->state;
  state.send = std::move(send);
  state.clock = std::move(clock);
  state.report = report;
  state.sources = std::make_shared<shipped_sources>(work_dir, report);
  self->set_exit_handler([self](const caf::exit_msg& exit) {
    stop_shipping(self, exit);
  });
  change_sources(self, &shipped_sources::load, [self](const status&) {
    read_batch(self);
  });
  return {
    [self](otlp::Source& source) {
      update_sources(self, std::move(source));
    },
    [self](containers_forget& ended) {
      update_sources(self, std::move(ended));
    },
    [self](containers_known& running) {
      update_sources(self, std::move(running));
    },
    [self](caf::tick_atom) {
      read_batch(self);
    },
  };
}

} // namespace

log_shipper::log_shipper(caf::actor_system& system,
                         const std::filesystem::path& work_dir, sender send,
                         wall_clock clock)
  : actor_(own_actor(system.spawn(shipper, work_dir, std::move(send),
                                  std::move(clock), report))) {
  // nop
}

void log_shipper::follow(const std::filesystem::path& sandbox,
                         otlp::Source source) {
  source.set_sandbox(sandbox);
  caf::anon_send(*actor_, std::move(source));
}

void log_shipper::take(const containers_forget& ended) {
  caf::anon_send(*actor_, ended);
}

void log_shipper::take(const containers_known& running) {
  caf::anon_send(*actor_, running);
}

} // namespace agora
