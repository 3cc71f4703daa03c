// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/compose/requests.pb.h"

#include <chrono>
#include <variant>

namespace agora::compose {

using instant = std::chrono::steady_clock::time_point;

/// How long until the next step; zero for at once.
using step_pause = std::chrono::milliseconds;

/// What follows a step.
using next_step = std::variant<step_pause, Question, Outcome>;

struct step_report {
  result<next_step> next;
  std::vector<Event> events = {};
};

/// The steps of one request. A step asks the cluster a few things, and never
/// waits for a task or for the sender. One call runs at a time.
class procedure {
public:
  virtual ~procedure() = default;

  /// Takes the next step. It blocks.
  virtual step_report advance(instant now) = 0;

  /// For the step after a Question.
  virtual void take(Answer answer) = 0;

  /// The steps from now on remove the request's jobs, and end with an Outcome.
  /// @param undoes Also remove its new volumes and values of secrets.
  virtual void wind_up(bool undoes) = 0;
};

} // namespace agora::compose
