// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/worker/worker_process.hpp"

#include "actors/durable/record_stream.hpp"
#include "actors/durable/rules.hpp"
#include "runtime/base/logfmt.hpp"

#include <caf/actor_system.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>

namespace agora::shards {

namespace {

/// In the worker. Its standard streams stay its handlers'.
constexpr int keeper_descriptor = 3;

bool send_record(int socket, const google::protobuf::Message& message) {
  auto record = to_record(message);
  for (std::string_view left = record; !left.empty();) {
    auto sent = ::send(socket, left.data(), left.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR)
      return false;
    left.remove_prefix(static_cast<size_t>(std::max<ssize_t>(sent, 0)));
  }
  return true;
}

/// @returns false at the end of the stream.
bool read_some(int socket, record_reader& into) {
  std::array<char, size_t{64} << 10> bytes; // NOLINT(*-member-init)
  auto size = ::read(socket, bytes.data(), bytes.size());
  if (size > 0)
    into.add({bytes.data(), static_cast<size_t>(size)});
  return size > 0 || (size < 0 && errno == EINTR);
}

} // namespace

int run_worker(const actor_types& types, size_t memory_bytes) {
  using clock = std::chrono::steady_clock;
  constexpr std::chrono::milliseconds batch_time{20};
  // A handler that hangs would never see the end of the socket.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  // The whole task gets it, and the keeper needs its worker until the handover.
  std::signal(SIGTERM, SIG_IGN);
  ::fcntl(keeper_descriptor, F_SETFD, FD_CLOEXEC);
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  if (const rlimit limit{memory_bytes, memory_bytes}; memory_bytes > 0)
    ::setrlimit(RLIMIT_DATA, &limit);
  auto is_open = send_record(keeper_descriptor, schema_of(types));
  record_reader records;
  for (Batch batch; is_open && read_some(keeper_descriptor, records);) {
    auto record = records.next();
    if (!record || (*record && !batch.ParseFromString(**record)))
      return 1;
    if (!*record)
      continue;
    run_batch(
      types, batch,
      [end = clock::now() + batch_time] {
        return clock::now() >= end;
      },
      [&](const Outcome& outcome) {
        is_open = send_record(keeper_descriptor, outcome);
      });
  }
  return is_open ? 0 : 1;
}

worker_process::~worker_process() {
  if (child_ != 0)
    stop();
}

result<schema_ptr> worker_process::start() {
  constexpr std::chrono::seconds start_timeout{30};
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail(errc::launch_failed, "no socket for the worker");
  socket_.reset(ends[0]);
  unique_fd childs_end{ends[1]};
  const timeval timeout{turn_timeout.count(), 0};
  ::setsockopt(socket_.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout,
               sizeof timeout);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, ends[1], keeper_descriptor);
  ::posix_spawn_file_actions_addclosefrom_np(&actions, keeper_descriptor + 1);
  std::string verb = "worker";
  std::array<char*, 3> words{program_invocation_name, verb.data(), nullptr};
  // Not by its path: the file there may be another build by now.
  auto error = ::posix_spawn(&child_, "/proc/self/exe", &actions, nullptr,
                             words.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  childs_end.reset();
  if (error != 0) {
    child_ = 0;
    return fail(errc::launch_failed,
                "cannot start the worker: "
                  + std::generic_category().message(error));
  }
  records_ = {};
  while (receive(start_timeout)) {
    auto record = records_.next();
    if (Schema schema; record && *record && schema.ParseFromString(**record))
      return program_schema::read(std::move(schema));
  }
  return fail(errc::launch_failed, "at its start, " + stop());
}

bool worker_process::receive(std::chrono::milliseconds timeout) {
  pollfd watched{socket_.get(), POLLIN, 0};
  auto ready = ::poll(&watched, 1, static_cast<int>(timeout.count()));
  has_timed_out_ = ready == 0;
  return ready < 0 || (ready > 0 && read_some(socket_.get(), records_));
}

std::string worker_process::stop() {
  int how = 0;
  ::kill(child_, SIGKILL);
  ::waitpid(std::exchange(child_, 0), &how, 0);
  if (std::exchange(has_timed_out_, false))
    return "the handler has not returned within 5 s";
  if (WIFSIGNALED(how))
    return "the worker has died of signal " + std::to_string(WTERMSIG(how));
  return "the worker has exited with " + std::to_string(WEXITSTATUS(how));
}

void worker_process::run(const Batch& batch,
                         const std::function<void(Outcomes)>& deliver) {
  Outcomes news;
  news.set_batch(batch.number());
  if (auto started = child_ == 0 ? start() : schema_ptr{}; !started) {
    news.set_failure(text_of(started.error()));
    return deliver(std::move(news));
  }
  auto is_sound = send_record(socket_.get(), batch);
  int ended = 0;
  while (is_sound && receive(turn_timeout)) {
    auto outcomes = news;
    auto record = records_.next();
    for (; record && *record; record = records_.next())
      if (Outcome outcome;
          (is_sound = is_sound && outcome.ParseFromString(**record)))
        *outcomes.add_outcomes() = std::move(outcome);
    is_sound = is_sound && record;
    if (outcomes.outcomes().empty())
      continue;
    ended += outcomes.outcomes_size();
    auto is_over = outcomes.outcomes().rbegin()->is_last();
    deliver(std::move(outcomes));
    if (is_over)
      return;
  }
  news.set_failure(stop());
  const auto& culprit = batch.turns(std::min(ended, batch.turns_size() - 1));
  logfmt::warn("worker failed actor={} message={} reason=\"{}\"",
               culprit.actor(), culprit.message(), news.failure());
  deliver(std::move(news));
}

worker_actor spawn_worker(caf::actor_system& system,
                          std::shared_ptr<worker_process> process) {
  return system.spawn<caf::detached>(
    [process = std::move(process)](
      worker_actor::pointer) -> worker_actor::behavior_type {
      return {[process](const Batch& batch, const outcome_receiver& receiver) {
        process->run(batch, [&](Outcomes outcomes) {
          caf::anon_send(receiver, std::move(outcomes));
        });
      }};
    });
}

} // namespace agora::shards
