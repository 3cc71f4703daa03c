// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/workers/job_lane.hpp"

#include "runtime/base/fair_share.hpp"
#include "runtime/workers/activity.hpp"

#include <sys/resource.h>

#include <condition_variable>
#include <deque>
#include <list>
#include <map>
#include <mutex>
#include <set>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>

namespace agora {

namespace {

/// Starts the jobs for which the host had no thread to spare. A process has
/// one, since it may emulate thousands of agents.
class job_retrier {
public:
  /// Null if its own thread cannot start. Never destroyed, because that thread
  /// is detached.
  static job_retrier* instance() {
    try {
      static auto* only = new job_retrier;
      return only;
    } catch (const std::system_error&) {
      return nullptr;
    }
  }

  void add(std::shared_ptr<job_lane::queue> starved) {
    const std::lock_guard guard{mutex_};
    starved_.insert(std::move(starved));
    added_.notify_one();
  }

private:
  job_retrier() {
    std::thread{&job_retrier::run, this}.detach();
  }

  void run();

  std::mutex mutex_;
  std::condition_variable added_;
  std::set<std::shared_ptr<job_lane::queue>> starved_;
};

/// What the lanes of one name have done. It outlives them, so that metrics
/// never fall.
struct lane_totals {
  std::mutex mutex;
  turn_counter jobs;
  uint64_t refused = 0;
};

struct lane_list {
  std::mutex mutex;
  std::set<job_lane::queue*> queues;
  std::map<std::string, lane_totals> totals;
};

/// Never destroyed: jobs may outlive main().
lane_list& all_lanes() {
  static auto* list = new lane_list;
  return *list;
}

} // namespace

struct job_lane::queue : std::enable_shared_from_this<queue> {
  struct entry {
    std::function<void()> work;
    job_tags tags;
    std::stop_token stop;
    const job_simulator* simulator;
    /// The name of the actor that has posted it, if any.
    std::string actor{running_actor()};
    turn_counter::clock::time_point posted = turn_counter::clock::now();
    turn_counter::clock::time_point began = {};
  };

  using job_ref = std::list<entry>::iterator;

  queue(std::string lane_name, lane_limits bounds)
    : name(std::move(lane_name)), limits(bounds) {
    const std::lock_guard guard{all_lanes().mutex};
    all_lanes().queues.insert(this);
    totals = &all_lanes().totals[name];
  }

  ~queue() {
    const std::lock_guard guard{all_lanes().mutex};
    all_lanes().queues.erase(this);
  }

  /// @pre The mutex is held, as for all below that do not lock it.
  void start_ready_jobs() {
    std::set<std::string_view> passed_keys;
    for (auto next = waiting.begin(); next != waiting.end();) {
      // Spares a long queue a scan for each job.
      if (!has_resources && running.size() >= limits.threads)
        return;
      auto job = next++;
      const auto& [resource, key, owner] = job->tags;
      auto share = shares.find(resource);
      if (busy_keys.contains(key) || passed_keys.contains(key)
          || (share != shares.end()
              && !share->second.admits(owner, limits.threads))) {
        if (!key.empty())
          passed_keys.insert(key);
        continue;
      }
      if (!hand_over(job))
        return job_retrier::instance()->add(shared_from_this());
      if (!key.empty())
        busy_keys.insert(key);
      shares[resource].add(owner);
      queued.remove(owner);
      job->began = turn_counter::clock::now();
      running.splice(running.end(), waiting, job);
    }
  }

  /// @returns false if the host has no thread to spare.
  bool hand_over(job_ref job) {
    if (job->simulator != nullptr) {
      job->simulator->start_job(name, [self = shared_from_this(), job] {
        auto lock = self->run(job);
        self->start_ready_jobs();
      });
    } else if (idle > handed.size()) {
      handed.push_back(job);
      job_handed.notify_one();
    } else {
      try {
        std::thread thread{&queue::serve, shared_from_this(), job};
        auto id = thread.get_id();
        threads.emplace(id, std::move(thread));
      } catch (const std::system_error&) {
        return false;
      }
    }
    return true;
  }

  /// Call it without the mutex. It returns with it.
  std::unique_lock<std::mutex> run(job_ref job) {
    if (auto work = std::exchange(job->work, nullptr);
        !job->stop.stop_requested())
      work();
    std::unique_lock lock{mutex};
    {
      const std::lock_guard guard{totals->mutex};
      auto now = turn_counter::clock::now();
      totals->jobs.add(1, limits.is_watch ? now : job->began, now);
    }
    const auto& [resource, key, owner] = job->tags;
    busy_keys.erase(key);
    auto share = shares.find(resource);
    share->second.remove(owner);
    if (share->second.total() == 0)
      shares.erase(share);
    running.erase(job);
    job_ended.notify_all();
    return lock;
  }

  /// The body of a thread.
  void serve(job_ref job) {
    // On Linux, niceness belongs to the thread.
    if (limits.niceness != 0)
      ::setpriority(PRIO_PROCESS, 0,
                    ::getpriority(PRIO_PROCESS, static_cast<id_t>(::getpid()))
                      + limits.niceness);
    // Resources come and go, so their threads would pile up if they stayed.
    while (job->tags.resource.empty()) {
      auto lock = run(job);
      ++idle;
      start_ready_jobs();
      job_handed.wait(lock, [this] {
        return !handed.empty() || is_closed;
      });
      --idle;
      if (handed.empty())
        return;
      job = handed.front();
      handed.pop_front();
    }
    auto lock = run(job);
    start_ready_jobs();
    if (!is_closed)
      threads.extract(std::this_thread::get_id()).mapped().detach();
  }

  const std::string name;
  const lane_limits limits;
  lane_totals* totals;
  std::mutex mutex;
  std::condition_variable job_handed;
  std::condition_variable job_ended;
  std::list<entry> waiting;
  std::list<entry> running;
  /// Those of `running` that an idle thread has yet to take.
  std::deque<job_ref> handed;
  fair_share queued;
  /// Of the threads, by resource.
  std::map<std::string, fair_share> shares;
  std::set<std::string> busy_keys;
  std::map<std::thread::id, std::thread> threads;
  std::stop_source stop;
  size_t idle = 0;
  bool has_resources = false;
  bool is_closed = false;
};

void job_retrier::run() {
  constexpr std::chrono::milliseconds retry_interval{500};
  for (;;) {
    std::unique_lock lock{mutex_};
    added_.wait(lock, [this] {
      return !starved_.empty();
    });
    auto due = std::exchange(starved_, {});
    lock.unlock();
    std::this_thread::sleep_for(retry_interval);
    for (const auto& lane : due) {
      const std::lock_guard guard{lane->mutex};
      lane->start_ready_jobs();
    }
  }
}

job_lane::job_lane(std::string name, lane_limits limits)
  : queue_(std::make_shared<queue>(std::move(name), limits)) {
  // nop
}

job_lane::~job_lane() {
  std::unique_lock lock{queue_->mutex};
  queue_->is_closed = true;
  queue_->job_handed.notify_all();
  lock.unlock();
  cancel();
  lock.lock();
  auto threads = std::move(queue_->threads);
  auto is_idle = [this] {
    return queue_->running.empty();
  };
  // A job may hold the last reference to the lane's owner, and cannot wait for
  // itself. Simulated jobs have no thread to wait for.
  if (!threads.empty() && !threads.contains(std::this_thread::get_id())) {
    if (const auto& grace = queue_->limits.grace)
      queue_->job_ended.wait_for(lock, *grace, is_idle);
    else
      queue_->job_ended.wait(lock, is_idle);
  }
  auto have_ended = is_idle();
  lock.unlock();
  for (auto& [id, thread] : threads)
    if (have_ended)
      thread.join();
    else
      thread.detach();
}

bool job_lane::post(std::function<void()> job, job_tags tags,
                    const job_simulator* simulator) {
  // The retrier's thread must exist before threads become scarce.
  auto can_run = simulator != nullptr || job_retrier::instance() != nullptr;
  const std::lock_guard guard{queue_->mutex};
  if (!can_run || queue_->is_closed
      || !queue_->queued.admits(tags.owner, queue_->limits.waiting)) {
    const std::lock_guard totals_guard{queue_->totals->mutex};
    ++queue_->totals->refused;
    return false;
  }
  queue_->queued.add(tags.owner);
  queue_->has_resources |= !tags.resource.empty();
  queue_->waiting.push_back(
    {std::move(job), std::move(tags), queue_->stop.get_token(), simulator});
  queue_->start_ready_jobs();
  return true;
}

void job_lane::cancel() {
  // Stop callbacks and the destructors of jobs run without the mutex.
  std::unique_lock lock{queue_->mutex};
  auto dropped = std::exchange(queue_->waiting, {});
  auto stop = std::exchange(queue_->stop, {});
  queue_->queued = {};
  lock.unlock();
  stop.request_stop();
}

std::stop_token job_lane::stop_token() const {
  const std::lock_guard guard{queue_->mutex};
  return queue_->stop.get_token();
}

bool job_lane::is_busy(const std::string& key) const {
  const std::lock_guard guard{queue_->mutex};
  return queue_->busy_keys.contains(key);
}

const std::string& job_lane::name() const {
  return queue_->name;
}

void read_lane_loads(work_loads& lanes, work_loads& actors) {
  const std::lock_guard list_guard{all_lanes().mutex};
  for (auto& [name, totals] : all_lanes().totals) {
    const std::lock_guard guard{totals.mutex};
    totals.jobs.read(turn_counter::clock::now(), lanes[name]);
    lanes[name].refused += totals.refused;
  }
  for (auto* lane : all_lanes().queues) {
    if (lane->limits.is_watch)
      continue;
    const std::lock_guard guard{lane->mutex};
    auto now = turn_counter::clock::now();
    lanes[lane->name].waiting += lane->waiting.size();
    for (const auto& job : lane->running)
      turn_counter::read_running(job.began, now, lanes[lane->name]);
    for (const auto* jobs : {&lane->running, &lane->waiting})
      for (const auto& job : *jobs)
        if (!job.actor.empty()
            && actors[job.actor].awaited < now - job.posted) {
          actors[job.actor].awaited = now - job.posted;
          actors[job.actor].awaited_lane = lane->name;
        }
  }
}

} // namespace agora
