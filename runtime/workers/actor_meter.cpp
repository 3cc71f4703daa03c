// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/workers/actor_meter.hpp"

#include <caf/scheduled_actor.hpp>

#include <set>

namespace agora {

namespace {

struct meter_list {
  std::mutex mutex;
  std::set<actor_meter*> meters;
};

/// Never destroyed: workers may outlive main().
meter_list& all_meters() {
  static auto* list = new meter_list;
  return *list;
}

thread_local const actor_meter* own_meter = nullptr;

/// Null for CAF's own jobs, such as the end of a worker.
caf::scheduled_actor* actor_of(caf::resumable* job) {
  return job->subtype() == caf::resumable::scheduled_actor
           ? static_cast<caf::scheduled_actor*>(job)
           : nullptr;
}

/// @pre The actor is scheduled, and no other thread runs it.
size_t waiting_messages(caf::scheduled_actor& actor) {
  auto& mailbox = actor.mailbox();
  return mailbox.closed() || mailbox.blocked() ? 0 : mailbox.size();
}

std::string kind_name(const caf::scheduled_actor& actor) {
  // CAF's answer for an actor whose state has no `name`.
  const std::string name = actor.name();
  return name == "scheduled_actor" ? "unnamed" : name;
}

} // namespace

actor_meter::actor_meter(const actor_queue& ready) : ready_(ready) {
  own_meter = this;
  const std::lock_guard guard{all_meters().mutex};
  all_meters().meters.insert(this);
}

actor_meter::~actor_meter() {
  own_meter = nullptr;
  const std::lock_guard guard{all_meters().mutex};
  all_meters().meters.erase(this);
}

caf::resumable::resume_result actor_meter::resume(caf::resumable* job,
                                                  caf::execution_unit* worker,
                                                  size_t throughput) {
  auto* actor = actor_of(job);
  if (actor == nullptr)
    return job->resume(worker, throughput);
  std::unique_lock lock{mutex_};
  auto kind = kinds_.find(&typeid(*actor));
  if (kind == kinds_.end())
    kind = kinds_.emplace(&typeid(*actor), actor_kind{kind_name(*actor)}).first;
  running_ = &kind->second;
  began_ = turn_counter::clock::now();
  auto outcome = caf::resumable::resume_later;
  while (outcome == caf::resumable::resume_later && throughput > 0) {
    // CAF does not say how many messages it has handled, so a turn gets only
    // those that wait at its start. One that starts an actor may have none.
    waiting_ = waiting_messages(*actor);
    auto messages = std::min(waiting_, throughput);
    auto allowed = std::max<size_t>(messages, 1);
    waiting_ -= std::min<size_t>(waiting_, 1);
    lock.unlock();
    outcome = job->resume(worker, allowed);
    auto ended = turn_counter::clock::now();
    lock.lock();
    running_->turns.add(messages, std::exchange(began_, ended), ended);
    throughput -= allowed;
  }
  running_ = nullptr;
  return outcome;
}

void read_actor_loads(work_loads& actors) {
  const std::lock_guard list_guard{all_meters().mutex};
  std::set<const actor_meter::actor_queue*> queues;
  for (auto* meter : all_meters().meters) {
    queues.insert(&meter->ready_);
    const std::lock_guard guard{meter->mutex_};
    auto now = turn_counter::clock::now();
    for (const auto& [type, kind] : meter->kinds_)
      kind.turns.read(now, actors[kind.name]);
    // Only its worker may look into the mailbox of an actor that runs.
    if (meter->running_ != nullptr) {
      auto& load = actors[meter->running_->name];
      turn_counter::read_running(meter->began_, now, load);
      load.waiting += meter->waiting_;
    }
  }
  for (const auto* ready : queues)
    ready->for_each([&](caf::resumable* job) {
      if (auto* actor = actor_of(job))
        actors[kind_name(*actor)].waiting += waiting_messages(*actor);
    });
}

std::string_view running_actor() {
  if (own_meter == nullptr || own_meter->running_ == nullptr)
    return {};
  return own_meter->running_->name;
}

} // namespace agora
