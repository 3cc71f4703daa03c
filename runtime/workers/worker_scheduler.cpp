// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/workers/worker_scheduler.hpp"

#include "runtime/workers/actor_meter.hpp"
#include "runtime/workers/job_queue.hpp"

#include <caf/logger.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/coordinator.hpp>

#include <chrono>
#include <thread>

namespace agora {

namespace {

using actor_queue = job_queue<caf::resumable*>;

/// Longer than an actor should keep its worker. While there is work, a process
/// wakes once in this time only to look.
constexpr std::chrono::milliseconds patience{10};

thread_local bool is_worker = false;

/// What CAF's coordinator asks of a policy; the names are its own.
struct queue_policy {
  struct coordinator_data {
    explicit coordinator_data(caf::scheduler::abstract_coordinator*) {
      // nop
    }

    actor_queue ready{patience};
  };

  template <class Coordinator>
  void central_enqueue(Coordinator* self, caf::resumable* job) {
    self->data().ready.put(job);
  }

  template <class Worker, class Visitor>
  void foreach_resumable(Worker*, Visitor) {
    // A worker has none of its own.
  }

  template <class Coordinator, class Visitor>
  void foreach_central_resumable(Coordinator* self, Visitor visit) {
    // Who is told that an actor has ended may want to run.
    auto& ready = self->data().ready;
    for (auto left = ready.take_all(); !left.empty(); left = ready.take_all())
      for (auto* job : left)
        visit(job);
  }
};

} // namespace
} // namespace agora

/// In the place of CAF's own, which tells CAF's log at each job which actor it
/// has, and finds that out by a dynamic_cast: 7 % of what the workers of a
/// log's leader did, for a log that nobody keeps.
template <>
class caf::scheduler::worker<agora::queue_policy> final
  : public caf::execution_unit {
public:
  /// CAF makes one of the coordinator, and hands it to each worker.
  using policy_data = coordinator<agora::queue_policy>*;

  worker(size_t, coordinator<agora::queue_policy>* parent, policy_data,
         size_t throughput)
    : execution_unit(&parent->system()),
      ready_(parent->data().ready),
      throughput_(throughput) {
    // nop
  }

  void start() {
    thread_ = std::thread{[this] {
      detail::set_thread_name("agora.worker");
      system().thread_started();
      run();
      system().thread_terminates();
    }};
  }

  void external_enqueue(resumable* job) {
    ready_.put(job);
  }

  void exec_later(resumable* job) override {
    ready_.put(job);
  }

  std::thread& get_thread() {
    return thread_;
  }

private:
  void run() {
    auto& place = ready_.join();
    agora::is_worker = true;
    agora::actor_meter meter{ready_};
    for (;;) {
      auto* job = ready_.take(place);
      // Who starts an actor sets it, and then each job is noted in CAF's log.
      caf::logger::set_current_actor_system(nullptr);
      switch (meter.resume(job, this, throughput_)) {
        case resumable::resume_later:
          ready_.put(job);
          break;
        case resumable::done:
        case resumable::awaiting_message:
          intrusive_ptr_release(job);
          break;
        case resumable::shutdown_execution_unit:
          ready_.leave(place);
          return;
      }
    }
  }

  agora::actor_queue& ready_;
  const size_t throughput_;
  std::thread thread_;
};

namespace agora {
namespace {

using worker_scheduler = caf::scheduler::coordinator<queue_policy>;

} // namespace

caf::actor_system::module* make_worker_scheduler(caf::actor_system& system) {
  return new worker_scheduler{system};
}

void attend_to(caf::actor_system& system, event_source& source) {
  dynamic_cast<worker_scheduler&>(system.scheduler())
    .data()
    .ready.attend(source);
}

bool is_worker_thread() noexcept {
  return is_worker;
}

} // namespace agora
