// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/scheduler/scheduler.pb.h"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace agora {

/// How long ordinary work tries ordinary offers before it states a demand.
inline constexpr std::chrono::milliseconds ordinary_offers_for{200};

/// The demands that `run` or `batch` has stated, and the master's answers.
class demand_book {
public:
  /// Takes any event.
  /// @returns a line for each demand that has become impossible or was refused.
  std::vector<std::string> observe(const v1::scheduler::Event& event);

  /// The call that makes `wanted` the only demands, unless they are already.
  std::optional<v1::scheduler::Call> replace(std::vector<v1::Demand> wanted);

  /// Has the next replace() send this demand even if it is unchanged. After a
  /// launch on its offer, the allocator waits for the new count.
  void note_launch(const std::string& name);

  /// Whether a retry should ask for another agent. A packed demand is offered
  /// the same agent again and again, so only asking shows if there is another.
  bool may_have_other_agents() const {
    return has_launched_ && !has_no_other_agent_;
  }

  /// Nothing if the demand is not stated.
  std::optional<v1::DemandStatus::State>
  state_of(const std::string& name) const;

private:
  struct entry {
    std::string serialized;
    v1::DemandStatus::State state = v1::DemandStatus::WAITING;
    /// It excludes agents for a while, so NEVER_FITS is no news for the user.
    bool is_narrowed = false;
  };

  bool has_launched_ = false;
  bool has_no_other_agent_ = false;
  std::map<std::string, entry> stated_;
};

} // namespace agora
