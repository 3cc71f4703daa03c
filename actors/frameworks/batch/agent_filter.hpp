// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/validation/agent_needs.hpp"

#include "agora/v1/scheduler/scheduler.pb.h"

#include <chrono>
#include <optional>

namespace agora {

/// Keeps the tasks of `run` and `batch` off agents that would refuse them. If
/// no agent of the cluster is able, it admits all: the task then fails with its
/// agent's reason, and a script does not wait for ever.
class agent_filter {
public:
  using time_point = std::chrono::steady_clock::time_point;

  explicit agent_filter(const v1::ContainerInfo& container = {});

  bool admits(const v1::Offer& offer);

  /// @returns whether the task has failed on an architecture that was not known
  ///          to be wrong, and is worth another try.
  bool learn_from(const v1::TaskStatus& update);

  /// LIST_AGENTS, if an agent was refused and the last question is old.
  std::optional<v1::scheduler::Call> take_question(time_point now);

  /// @returns the call for the next page, or a REVIVE when it gives up.
  std::optional<v1::scheduler::Call>
  take_page(const v1::scheduler::Event::Agents& page);

  /// Keeps a demand from making room on agents that admits() refuses.
  void restrict(v1::Demand& demand) const;

  bool has_given_up() const {
    return has_given_up_;
  }

  /// "; HOST lacks images: ...", for the last refused agent; else empty.
  const std::string& note() const {
    return note_;
  }

private:
  agent_needs needs_;
  std::string note_;
  time_point ask_at_ = time_point::min();
  bool has_refused_ = false;
  bool has_given_up_ = false;
};

} // namespace agora
