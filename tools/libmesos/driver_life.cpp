// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/libmesos/driver_life.hpp"

#include "runtime/node/command_line.hpp"
#include "runtime/node/log_setup.hpp"
#include "runtime/node/node_config.hpp"

#include <caf/actor_system.hpp>
#include <spdlog/spdlog.h>

#include <filesystem>
#include <fstream>
#include <utility>

namespace agora::libmesos {

namespace {

thread_local bool runs_callbacks = false;

struct actor_runtime {
  node_config config{2};
  caf::actor_system system{config};
  /// Actors may log while the process runs its exit handlers.
  std::shared_ptr<spdlog::logger> log = spdlog::default_logger();
};

} // namespace

v1::Status driver_life::status() const {
  const std::lock_guard guard{mutex_};
  return status_;
}

v1::Status driver_life::start() {
  const std::lock_guard guard{mutex_};
  return status_ == v1::DRIVER_NOT_STARTED
           ? std::exchange(status_, v1::DRIVER_RUNNING)
           : status_;
}

v1::Status driver_life::move(v1::Status to, bool allowed_from_aborted) {
  const std::lock_guard guard{mutex_};
  changed_.notify_all();
  return status_ == v1::DRIVER_RUNNING
             || (allowed_from_aborted && status_ == v1::DRIVER_ABORTED)
           ? std::exchange(status_, to)
           : status_;
}

v1::Status driver_life::abort() {
  return move(v1::DRIVER_ABORTED, false);
}

v1::Status driver_life::stop() {
  return move(v1::DRIVER_STOPPED, true);
}

void driver_life::actors_ended() {
  const std::lock_guard guard{mutex_};
  actors_ended_ = true;
  changed_.notify_all();
}

v1::Status driver_life::join() {
  std::unique_lock lock{mutex_};
  changed_.wait(lock, [this] {
    return status_ != v1::DRIVER_RUNNING;
  });
  auto outcome = status_;
  lock.unlock();
  if (outcome != v1::DRIVER_NOT_STARTED)
    await_actors();
  return outcome;
}

void driver_life::await_actors() {
  std::unique_lock lock{mutex_};
  changed_.wait_for(lock, std::chrono::seconds{11}, [this] {
    return actors_ended_ || runs_callbacks;
  });
}

bool driver_life::pause(std::chrono::milliseconds span) {
  std::unique_lock lock{mutex_};
  return !changed_.wait_for(lock, span, [this] {
    return status_ != v1::DRIVER_RUNNING;
  });
}

void mark_callback_thread() {
  runs_callbacks = true;
}

caf::actor_system& shared_system() {
  static auto* const runtime = [] {
    auto level = agora_environment()["AGORA_LOG_LEVEL"];
    if (level.empty() || set_up_log({level, {}}))
      static_cast<void>(set_up_log({"warn", {}}));
    return new actor_runtime;
  }();
  return runtime->system;
}

bool is_ending_by_signal() {
  // The JVM runs its shutdown hooks from a thread that is named after the
  // signal.
  std::error_code error;
  for (std::filesystem::directory_iterator at{"/proc/self/task", error}, end;
       !error && at != end; at.increment(error)) {
    std::string name;
    std::getline(std::ifstream{at->path() / "comm"}, name);
    if (name.starts_with("SIG") && name.ends_with(" handler"))
      return true;
  }
  return false;
}

} // namespace agora::libmesos
