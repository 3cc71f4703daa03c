// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/requests/simulated_thread.hpp"

#include <thread>

namespace agora::simulation {

namespace {

thread_local simulated_thread* running_thread = nullptr;

} // namespace

void after_in(world& sim, process_number process, world::duration delay,
              std::function<void()> what) {
  sim.after(delay, [&sim, process, what = std::move(what)] {
    if (!sim.lives(process))
      return;
    if (sim.stopped(process))
      after_in(sim, process, std::chrono::milliseconds{100}, what);
    else
      what();
  });
}

void simulated_thread::start(world& sim, process_number process,
                             std::function<void()> body) {
  after_in(sim, process, {}, [&sim, process, body = std::move(body)] {
    auto self = std::make_shared<simulated_thread>(sim, process);
    std::unique_lock guard{self->mutex_};
    self->is_running_ = true;
    std::thread{[self, own = body]() mutable {
      running_thread = self.get();
      // What it has captured must be gone before the world runs again.
      std::exchange(own, nullptr)();
      const std::lock_guard last{self->mutex_};
      self->has_ended_ = true;
      self->is_running_ = false;
      self->changed_.notify_all();
    }}.detach();
    self->changed_.wait(guard, [&] {
      return !self->is_running_;
    });
  });
}

std::shared_ptr<simulated_thread> simulated_thread::current() {
  return running_thread->shared_from_this();
}

void simulated_thread::sleep(world::duration time) {
  auto self = current();
  for (auto end = self->sim_.now() + time; self->sim_.now() < end;)
    self->pause(end - self->sim_.now());
}

void simulated_thread::wake_after(world::duration delay) {
  after_in(sim_, process_, delay, [self = shared_from_this(), due = pauses_] {
    // An answer may come after its caller has given up, and ended.
    if (self->pauses_ == due && !self->has_ended_)
      self->switch_to(true);
  });
}

void simulated_thread::pause(world::duration time) {
  wake_after(time);
  switch_to(false);
  ++pauses_;
}

void simulated_thread::switch_to(bool thread) {
  std::unique_lock guard{mutex_};
  is_running_ = thread;
  changed_.notify_all();
  changed_.wait(guard, [&] {
    return is_running_ != thread;
  });
}

} // namespace agora::simulation
