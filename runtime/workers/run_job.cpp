// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/workers/run_job.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/behavior.hpp>
#include <caf/scheduled_actor.hpp>

namespace agora {

namespace {

/// Answers the actor when the job is destroyed, so that one that is dropped
/// answers, too.
class job_reply {
public:
  job_reply(caf::actor_addr actor, caf::message_id id)
    : actor_(std::move(actor)), id_(id) {
    // nop
  }

  job_reply(const job_reply&) = delete;
  job_reply& operator=(const job_reply&) = delete;

  ~job_reply() {
    if (auto actor = caf::actor_cast<caf::strong_actor_ptr>(actor_))
      actor->enqueue(nullptr, id_, caf::make_message(std::move(failure)),
                     nullptr);
  }

  status failure = fail(errc::shutting_down, "the job was cancelled");

private:
  caf::actor_addr actor_;
  caf::message_id id_;
};

} // namespace

void run_untyped_job(caf::scheduled_actor* self, job_lane& lane,
                     std::function<void(const std::stop_token&)> work,
                     std::function<void(const status&)> then, job_tags tags) {
  // As the response to a request, the result passes any typed interface, and
  // `then` never leaves the actor.
  auto id = self->new_request_id(caf::message_priority::normal).response_id();
  self->add_multiplexed_response_handler(
    id, caf::behavior{[then = std::move(then)](caf::error& failure) {
      then(failure);
    }});
  auto reply = std::make_shared<job_reply>(self->address(), id);
  auto job = [reply, work = std::move(work), stop = lane.stop_token()] {
    try {
      work(stop);
      reply->failure = status{};
    } catch (const std::exception& thrown) {
      reply->failure = fail(errc::io_failed, thrown.what());
    }
  };
  if (!lane.post(std::move(job), std::move(tags),
                 dynamic_cast<const job_simulator*>(&self->system().config())))
    reply->failure
      = fail(errc::limit_reached,
             "too many jobs wait in the lane \"" + lane.name() + '"');
}

} // namespace agora
