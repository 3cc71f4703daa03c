// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/compose/requests.pb.h"

#include <set>

namespace agora::compose {

/// What the steps of a request tell its user. A step may be repeated, so each
/// warning, note and progress is told once.
class event_writer {
public:
  Event& add() {
    return events_.emplace_back();
  }

  void warn(const std::vector<std::string>& lines);

  void note(const std::string& line);

  void tell_progress(const std::string& line);

  /// Tells the errors, and fails if there are any.
  status check(const std::vector<std::string>& errors);

  std::vector<Event> take() {
    return std::exchange(events_, {});
  }

private:
  std::vector<Event> events_;
  std::set<std::string> told_;
};

} // namespace agora::compose
