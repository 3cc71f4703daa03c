// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/compose/requests.pb.h"

#include <set>
#include <utility>

namespace agora::compose {

/// What the steps of a request tell its user. A step may be repeated, so each
/// warning, note and progress is told once, up to 1 MiB in all.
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
  bool is_news(const std::string& line);

  std::vector<Event> events_;
  std::set<std::string> told_;
  size_t told_bytes_ = 0;
};

} // namespace agora::compose
