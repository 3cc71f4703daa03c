// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/core/master_outbox.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>

namespace agora {

/// Tells a scheduler when the entries of its call are committed, so that an
/// HTTP client never gets 202 for a call that a failover can still lose.
class call_receipts {
public:
  /// Confirms the call once `entries` more of this leader's are applied.
  void confirm_after(size_t entries, const call_origin& call,
                     master_outbox& out) {
    if (entries == 0)
      out.updated[call.session].emplace_back().set_call(call.number);
    else
      waiting_.push_back({applied_ + entries, call.session, call.number});
  }

  void own_entry_applied(master_outbox& out) {
    ++applied_;
    while (!waiting_.empty() && waiting_.front().due <= applied_) {
      const auto& done = waiting_.front();
      out.updated[done.session].emplace_back().set_call(done.call);
      waiting_.pop_front();
    }
  }

private:
  struct receipt {
    uint64_t due = 0;
    session_number session = 0;
    uint64_t call = 0;
  };

  /// In the order of `due`, and at most one for each entry in flight.
  std::deque<receipt> waiting_;
  uint64_t applied_ = 0;
};

} // namespace agora
