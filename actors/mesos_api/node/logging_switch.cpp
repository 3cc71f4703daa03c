// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/node/logging_switch.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>

namespace agora::mesos {

logging_switch::logging_switch() : configured_(spdlog::get_level()) {
  // nop
}

logging_switch::~logging_switch() {
  {
    const std::lock_guard guard{mutex_};
    stopping_ = true;
  }
  changed_.notify_one();
  if (timer_.joinable())
    timer_.join();
}

void logging_switch::set(uint32_t level, std::chrono::nanoseconds duration) {
  constexpr std::chrono::nanoseconds longest = std::chrono::weeks{1};
  const std::lock_guard guard{mutex_};
  apply(level);
  until_ = std::chrono::steady_clock::now() + std::clamp(duration, {}, longest);
  if (!timer_.joinable())
    timer_ = std::thread{&logging_switch::expire, this};
  changed_.notify_one();
}

uint32_t logging_switch::level() const {
  const std::lock_guard guard{mutex_};
  return level_;
}

void logging_switch::apply(uint32_t level) {
  level_ = level;
  spdlog::set_level(level == 0 ? configured_ : spdlog::level::debug);
}

void logging_switch::expire() {
  std::unique_lock lock{mutex_};
  while (!stopping_)
    if (level_ == 0)
      changed_.wait(lock);
    else if (std::chrono::steady_clock::now() < until_)
      changed_.wait_until(lock, until_);
    else
      apply(0);
}

} // namespace agora::mesos
