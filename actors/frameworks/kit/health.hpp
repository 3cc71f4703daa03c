// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include <array>
#include <cstdint>
#include <string>

namespace agora::kit {

/// Whether an app or a job works. Each framework decides it in one function.
/// The tool, the UI, the metrics and the doctor only show the result, so they
/// cannot disagree. It is derived from the state, and never stored.
struct health {
  enum class state {
    fine,
    deploying,
    crashing,
    waiting,
    never_fits,
    halted,
    overdue,
    failing,
    unknown,
  };

  state is = state::fine;
  /// The failed instances of an app's present version, or the failed tasks of a
  /// job since it last worked.
  uint64_t restarts = 0;
  /// One sentence without the id. It is empty if there is nothing to say.
  std::string reason;
  /// It is no state of its own, because alerts fire for all states but `fine`.
  bool is_asleep = false;
  /// Of `reason`, where clients decide by it.
  std::string code = {};

  /// As users read it, in JSON and in the labels of metrics too.
  [[nodiscard]] const char* name() const {
    constexpr std::array names{"fine",    "deploying",  "crashing",
                               "waiting", "never fits", "halted",
                               "overdue", "failing",    "unknown"};
    return names.at(static_cast<size_t>(is));
  }

  /// The value of the key `health` in answers.
  [[nodiscard]] json_value as_json() const {
    json_object view{
      {"state", name()}, {"restarts", restarts}, {"reason", reason}};
    if (is_asleep)
      view.emplace_back("asleep", true);
    if (!code.empty())
      view.emplace_back("code", code);
    return view;
  }
};

} // namespace agora::kit
