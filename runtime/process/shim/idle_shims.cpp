// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/shim/idle_shims.hpp"

#include "runtime/process/shim/descriptor_message.hpp"

#include <sys/wait.h>

#include <algorithm>
#include <csignal>

namespace agora {

namespace {

/// A stopped shim would accept a task, and never start it.
bool is_stopped(pid_t child) {
  siginfo_t info{};
  ::waitid(P_PID, static_cast<id_t>(child), &info, WSTOPPED | WNOHANG);
  return info.si_pid != 0;
}

} // namespace

void idle_shims::entry::dismiss() {
  reuse_class.clear();
  ::kill(shim.pid, SIGKILL);
}

idle_shims::~idle_shims() {
  while (!shims_.empty())
    reap(shims_.back().number);
}

void idle_shims::add(uint64_t number, std::string reuse_class,
                     spawned_shim shim) {
  shims_.push_back({number, std::move(reuse_class), std::move(shim)});
  if (shims_.back().reuse_class.empty() || shims_.size() > shims_limit)
    shims_.back().dismiss();
}

std::optional<spawned_shim>
idle_shims::hand_over(const std::string& reuse_class, const unique_fd& spec) {
  if (reuse_class.empty())
    return std::nullopt;
  // Newest first, so that surplus shims reach their timeout.
  for (auto at = shims_.end(); at != shims_.begin();) {
    if ((--at)->reuse_class != reuse_class)
      continue;
    if (!is_stopped(at->shim.pid)
        && shim::descriptor_message::send(at->shim.report.get(), spec.get())) {
      auto taken = std::move(at->shim);
      shims_.erase(at);
      return taken;
    }
    at->dismiss();
  }
  return std::nullopt;
}

void idle_shims::reap(uint64_t number) {
  auto found = std::ranges::find(shims_, number, &entry::number);
  if (found == shims_.end())
    return;
  found->dismiss();
  ::waitpid(found->shim.pid, nullptr, 0);
  shims_.erase(found);
}

} // namespace agora
