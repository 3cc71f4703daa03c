// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/workers/event_source.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <mutex>
#include <utility>
#include <vector>

namespace agora {

/// What waits for a number of threads, the workers, in its order.
///
/// To wake a thread often takes longer than the job that it is woken for. So a
/// few jobs are held for the workers that are awake: one that is done with its
/// job looks for the next one anyway. Only beyond that is another one called,
/// the one that slept last, whose caches are the warmest.
///
/// If there is a source of events, one of the workers that sleep does so there.
/// It does what comes itself, goes back when there is nothing left to do, and
/// is the first to be called for other jobs, too: so few threads do all of it
/// while there is little to do.
///
/// A worker that is busy for long must not keep from others what is held for
/// it: meanwhile, one of those that sleep looks after them every `patience`. If
/// some jobs have waited all the time since it last looked, it joins in, and
/// nothing is held any more for those that have taken none in that time, until
/// they come back. So jobs wait for at most twice `patience`, once for each
/// worker that is stuck. If nobody was at the source in all that time, it goes
/// there.
template <class Job>
class job_queue {
public:
  /// So many jobs may be held for each worker that is awake.
  static constexpr size_t held_for_each = 8;

  /// With so few waiting, what was gathered for the source is let go before the
  /// next one: little would come to it, and somebody may wait for it. With
  /// more, it is gathered until none is left.
  static constexpr size_t few_jobs = 2;

  /// Workers that always have a job look at the source after so many.
  static constexpr uint32_t jobs_between_looks = 16;

  /// A thread that takes jobs.
  class worker {
    friend class job_queue;

    enum class standing {
      /// Has a job, looks for one, or was called.
      awake,
      /// Has been at its job for long, or has left: nothing is held for it.
      away,
      asleep,
    };

    std::condition_variable wake;
    standing is = standing::awake;
    /// How many jobs had been taken when it took its last one.
    uint64_t took = 0;
  };

  explicit job_queue(std::chrono::milliseconds patience) : patience_(patience) {
    // nop
  }

  /// Before any worker joins. The source must outlive them.
  void attend(event_source& source) {
    source_ = &source;
  }

  /// A thread begins to take jobs. What it gets lives as long as the queue.
  worker& join() {
    std::lock_guard guard{mutex_};
    ++present_;
    ++awake_;
    return workers_.emplace_back();
  }

  /// It takes no more.
  void leave(worker& self) {
    std::unique_lock guard{mutex_};
    --present_;
    go_away(self);
    wake_next(guard);
  }

  /// Any thread.
  void put(Job job) {
    std::unique_lock guard{mutex_};
    jobs_.push_back(std::move(job));
    wake_next(guard);
  }

  /// The worker's thread: waits until there is a job for it.
  Job take(worker& self) {
    std::unique_lock guard{mutex_};
    come_back(self);
    if (source_ != nullptr && ++jobs_since_look_ >= jobs_between_looks)
      glance(self, guard);
    if (source_ != nullptr && !jobs_.empty() && jobs_.size() <= few_jobs)
      flush(guard);
    while (jobs_.empty())
      if (source_ == nullptr || !flush(guard))
        sleep(self, guard);
    auto job = std::move(jobs_.front());
    jobs_.pop_front();
    self.took = ++taken_;
    if (jobs_.empty())
      ++emptied_;
    wake_next(guard);
    return job;
  }

  /// What nobody has taken; nothing is left then.
  std::deque<Job> take_all() {
    std::lock_guard guard{mutex_};
    return std::exchange(jobs_, {});
  }

  /// Calls `visit` with each job that waits. No worker takes one meanwhile.
  template <class Visitor>
  void for_each(const Visitor& visit) const {
    std::lock_guard guard{mutex_};
    std::ranges::for_each(jobs_, visit);
  }

  /// How many workers sleep, at the source or not.
  size_t asleep() const {
    std::lock_guard guard{mutex_};
    return asleep_.size();
  }

private:
  using standing = typename worker::standing;
  using lock = std::unique_lock<std::mutex>;

  /// Unlocks first: whoever is woken wants the mutex. Not for one that only
  /// watches: others may take the job and end, and the queue with them.
  void wake_next(lock& guard) {
    auto* whom = next_to_wake();
    if (whom == nullptr)
      return guard.unlock();
    auto waits_at_source = whom == looker_;
    if (whom->is != standing::asleep)
      guard.unlock();
    if (waits_at_source)
      source_->interrupt();
    else
      whom->wake.notify_one();
  }

  worker* next_to_wake() {
    if (asleep_.empty())
      return nullptr;
    if (jobs_.size() > awake_ * held_for_each) {
      auto* whom = is_asleep_at_source() ? looker_ : asleep_.back();
      rise(*whom);
      return whom;
    }
    // With a source, any job may have gathered something for it.
    if (watcher_ != nullptr || (jobs_.empty() && source_ == nullptr))
      return nullptr;
    auto sleeps_elsewhere = [this](worker* one) {
      return one != looker_;
    };
    auto first = std::find_if(asleep_.begin(), asleep_.end(), sleeps_elsewhere);
    watcher_ = first == asleep_.end() ? looker_ : *first;
    return watcher_;
  }

  bool is_asleep_at_source() const {
    return looker_ != nullptr && looker_->is == standing::asleep;
  }

  void rise(worker& who) {
    if (watcher_ == &who)
      watcher_ = nullptr;
    std::erase(asleep_, &who);
    who.is = standing::awake;
    ++awake_;
  }

  void go_away(worker& who) {
    if (std::exchange(who.is, standing::away) == standing::awake)
      --awake_;
  }

  void come_back(worker& self) {
    if (std::exchange(self.is, standing::awake) == standing::away)
      ++awake_;
  }

  void sleep(worker& self, lock& guard) {
    go_away(self);
    self.is = standing::asleep;
    asleep_.push_back(&self);
    // Whoever is still at a job may have gathered something for the source.
    if (source_ != nullptr && watcher_ == nullptr && asleep_.size() < present_)
      watcher_ = &self;
    if (source_ != nullptr && looker_ == nullptr)
      look(self, guard);
    while (self.is == standing::asleep)
      if (watcher_ == &self)
        watch(self, guard);
      else
        self.wake.wait(guard);
    // It may have been called, and come late.
    come_back(self);
  }

  // -- looking after others ---------------------------------------------------

  /// What was to be seen when somebody began to watch.
  struct view {
    uint64_t emptied;
    uint64_t taken;
    uint64_t looks;
  };

  view look_around() const {
    return {emptied_, taken_, looks_};
  }

  void watch(worker& self, lock& guard) {
    auto before = look_around();
    auto until = std::chrono::steady_clock::now() + patience_;
    while (self.is == standing::asleep
           && self.wake.wait_until(guard, until) == std::cv_status::no_timeout)
      continue;
    if (self.is != standing::asleep)
      return;
    judge(self, before);
    if (self.is != standing::asleep || source_ == nullptr)
      return;
    if (looker_ == nullptr && looks_ == before.looks)
      look(self, guard);
    else
      flush(guard);
  }

  /// After `patience` in which this worker was not called.
  void judge(worker& self, const view& before) {
    if (emptied_ != before.emptied)
      return;
    if (jobs_.empty()) {
      if (source_ == nullptr
          || (asleep_.size() == present_ && looker_ != nullptr))
        watcher_ = nullptr;
      return;
    }
    give_up_who_took_none_since(before.taken);
    rise(self);
  }

  void give_up_who_took_none_since(uint64_t taken) {
    for (auto& one : workers_)
      if (one.is == standing::awake && one.took <= taken)
        go_away(one);
  }

  // -- the source -------------------------------------------------------------

  /// @returns whether there are jobs now.
  bool flush(lock& guard) {
    guard.unlock();
    source_->flush();
    guard.lock();
    return !jobs_.empty();
  }

  /// Sleeps at the source until something comes, or the worker is called.
  void look(worker& self, lock& guard) {
    looker_ = &self;
    while (self.is == standing::asleep) {
      ++looks_;
      jobs_since_look_ = 0;
      auto watches = watcher_ == &self;
      auto before = look_around();
      auto until = std::chrono::steady_clock::now() + patience_;
      guard.unlock();
      source_->flush();
      auto found = source_->wait(watches ? patience_ : for_ever);
      guard.lock();
      if (found) {
        if (self.is == standing::asleep)
          rise(self);
        take_in(guard);
      } else if (watches && self.is == standing::asleep
                 && std::chrono::steady_clock::now() >= until) {
        judge(self, before);
      }
    }
    looker_ = nullptr;
  }

  /// Takes in what has come meanwhile, and does not wait.
  void glance(worker& self, lock& guard) {
    jobs_since_look_ = 0;
    if (looker_ != nullptr) {
      flush(guard);
      return;
    }
    looker_ = &self;
    ++looks_;
    guard.unlock();
    source_->flush();
    auto found = source_->wait(std::chrono::milliseconds{0});
    guard.lock();
    if (found)
      take_in(guard);
    looker_ = nullptr;
  }

  void take_in(lock& guard) {
    guard.unlock();
    source_->take_in();
    guard.lock();
  }

  static constexpr std::chrono::milliseconds for_ever{-1};

  const std::chrono::milliseconds patience_;
  event_source* source_ = nullptr;
  mutable std::mutex mutex_;
  std::deque<Job> jobs_;
  std::list<worker> workers_;
  /// Who has slept longest comes first.
  std::vector<worker*> asleep_;
  /// Workers that have joined and not left.
  size_t present_ = 0;
  /// Workers for which jobs are held.
  size_t awake_ = 0;
  /// How many jobs were taken.
  uint64_t taken_ = 0;
  /// How often the last job was taken.
  uint64_t emptied_ = 0;
  /// Who looks after those that are awake, and sleeps meanwhile; null if
  /// nobody.
  worker* watcher_ = nullptr;
  /// Who is at the source; null if nobody.
  worker* looker_ = nullptr;
  /// How often somebody went there.
  uint64_t looks_ = 0;
  uint32_t jobs_since_look_ = 0;
};

} // namespace agora
