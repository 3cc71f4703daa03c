// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/thread_pool.hpp"

#include <unistd.h>
#include <utility>

namespace agora {

thread_pool::~thread_pool() {
  {
    const std::lock_guard guard{mutex_};
    stopping_ = true;
  }
  wake_.notify_all();
  for (auto& thread : threads_)
    thread.join();
}

bool thread_pool::post(std::function<void()> job) {
  const std::lock_guard guard{mutex_};
  if (stopping_ || jobs_.size() >= jobs_limit_)
    return false;
  jobs_.push_back(std::move(job));
  if (jobs_.size() > idle_ && threads_.size() < threads_limit_)
    threads_.emplace_back(&thread_pool::work, this);
  wake_.notify_one();
  return true;
}

void thread_pool::work() {
  // On Linux, niceness belongs to the thread.
  [[maybe_unused]] auto now_nice = ::nice(niceness_);
  std::unique_lock lock{mutex_};
  for (;;) {
    ++idle_;
    wake_.wait(lock, [this] {
      return stopping_ || !jobs_.empty();
    });
    --idle_;
    if (stopping_)
      return;
    auto job = std::move(jobs_.front());
    jobs_.pop_front();
    lock.unlock();
    std::exchange(job, nullptr)();
    lock.lock();
  }
}

} // namespace agora
