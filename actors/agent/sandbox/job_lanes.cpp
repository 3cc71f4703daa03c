// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/job_lanes.hpp"

#include <condition_variable>
#include <list>
#include <mutex>
#include <set>
#include <system_error>
#include <utility>

namespace agora {

struct job_lanes::queue : std::enable_shared_from_this<queue> {
  struct entry {
    std::string lane;
    std::string key;
    std::function<void()> job;
  };

  /// @pre The mutex is held.
  void start_ready_jobs() {
    std::set<std::string_view> passed_keys;
    for (auto at = waiting.begin(); at != waiting.end();) {
      if (busy_keys.contains(at->key) || passed_keys.contains(at->key)
          || busy_lanes.count(at->lane) == threads_per_lane) {
        passed_keys.insert(at++->key);
        continue;
      }
      try {
        std::thread{&queue::run, shared_from_this(), *at}.detach();
      } catch (const std::system_error&) {
        return;
      }
      busy_keys.insert(at->key);
      busy_lanes.insert(at->lane);
      at = waiting.erase(at);
    }
  }

  void run(entry next) {
    std::exchange(next.job, nullptr)();
    const std::lock_guard guard{mutex};
    busy_keys.erase(next.key);
    busy_lanes.erase(busy_lanes.find(next.lane));
    start_ready_jobs();
    job_ended.notify_all();
  }

  void retry_until_closed() {
    constexpr std::chrono::milliseconds retry_interval{500};
    std::unique_lock lock{mutex};
    while (!job_ended.wait_for(lock, retry_interval, [this] {
      return is_closed;
    }))
      start_ready_jobs();
  }

  bool is_closed = false;
  std::mutex mutex;
  std::condition_variable job_ended;
  std::list<entry> waiting;
  std::set<std::string> busy_keys;
  std::multiset<std::string> busy_lanes;
};

job_lanes::job_lanes()
  : queue_(std::make_shared<queue>()),
    retrier_(&queue::retry_until_closed, queue_) {
  // nop
}

job_lanes::~job_lanes() {
  constexpr std::chrono::seconds grace_period{2};
  std::unique_lock lock{queue_->mutex};
  queue_->waiting.clear();
  queue_->is_closed = true;
  queue_->job_ended.notify_all();
  queue_->job_ended.wait_for(lock, grace_period, [this] {
    return queue_->busy_keys.empty();
  });
  lock.unlock();
  retrier_.join();
}

bool job_lanes::post(std::string lane, std::string key,
                     std::function<void()> job) {
  const std::lock_guard guard{queue_->mutex};
  if (queue_->waiting.size() >= waiting_limit)
    return false;
  queue_->waiting.push_back({std::move(lane), std::move(key), std::move(job)});
  queue_->start_ready_jobs();
  return true;
}

bool job_lanes::is_busy(const std::string& key) const {
  const std::lock_guard guard{queue_->mutex};
  return queue_->busy_keys.contains(key);
}

} // namespace agora
