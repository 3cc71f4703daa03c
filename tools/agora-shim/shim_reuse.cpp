// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/shim_reuse.hpp"

#include "runtime/process/shim/descriptor_message.hpp"

#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/times.h>

#include <algorithm>
#include <poll.h>
#include <sched.h>

namespace agora::shim {

namespace {

/// A busy agent must not run a replaced program for ever.
constexpr int tasks_limit = 1000;

bool has_event(int fd, short events) {
  pollfd one{fd, events, 0};
  return poll(&one, 1, 0) != 0;
}

std::string_view key_in(std::string_view record_path) {
  auto name = record_path.substr(record_path.rfind('/') + 1);
  return name.substr(0, name.rfind(record_suffix));
}

} // namespace

shim_reuse::inheritance shim_reuse::inheritance::read() {
  inheritance now{{}, getpriority(PRIO_PROCESS, 0), sched_getscheduler(0)};
  for (size_t i = 0; i < now.limits.size(); ++i)
    if (rlimit one{}; getrlimit(static_cast<__rlimit_resource>(i), &one) == 0)
      now.limits[i] = {one.rlim_cur, one.rlim_max};
  return now;
}

shim_reuse::shim_reuse(char* key)
  : key_(key, key != nullptr ? std::strlen(key) : 0),
    earlier_ticks_(find_option(earlier_ticks_variable)) {
  if (!is_enabled())
    return;
  launcher_ = getppid();
  original_ = inheritance::read();
  sigset_t stops;
  sigemptyset(&stops);
  sigaddset(&stops, terminate_signal);
  sigaddset(&stops, kill_signal);
  stop_signals_.reset(signalfd(-1, &stops, SFD_CLOEXEC));
}

bool shim_reuse::become_idle(launch_plan& ended) {
  // Without the specification, no nested container joins the ended task.
  if (!stop_signals_ || ++tasks_ >= tasks_limit
      || has_event(stop_signals_.get(), POLLIN)
      || inheritance::read() != original_ || dup2(STDOUT_FILENO, spec_fd) < 0)
    return false;
  munmap(const_cast<spec_header*>(ended.spec.header), ended.spec.header->bytes);
  ended = {};
  std::ranges::fill(key_, ' ');
  tms used{};
  times(&used);
  record_text ticks;
  ticks.add(static_cast<uint64_t>(used.tms_utime + used.tms_cutime))
    .add(" ")
    .add(static_cast<uint64_t>(used.tms_stime + used.tms_cstime));
  ticks.view().copy(earlier_ticks_, std::strlen(earlier_ticks_));
  return true;
}

bool shim_reuse::await_task(launch_plan& next) {
  std::array<pollfd, 2> awaited{
    {{report_fd, POLLIN, 0}, {stop_signals_.get(), POLLIN, 0}}};
  poll(awaited.data(), awaited.size(), idle_timeout_ms);
  // A task that is sent just now must not be lost. After this, either it is in
  // the socket, or the launcher's send fails.
  if (awaited[0].revents == 0)
    shutdown(report_fd, SHUT_RD);
  const auto file = descriptor_message::receive(report_fd);
  if (!file || dup2(file.get(), spec_fd) < 0
      || !read_launch_plan(spec_fd, next))
    return false;
  key_in(next.spec.record_path).copy(key_.data(), key_.size());
  // The next agent finds a late shim by the key in its command line. If it may
  // have looked already, it may also have started the task anew.
  return getppid() == launcher_ && !has_event(report_fd, 0);
}

} // namespace agora::shim
