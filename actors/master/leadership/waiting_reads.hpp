// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/local_messages.hpp"

#include "agora/session/scheduler.pb.h"
#include "agora/session/tool.pb.h"

#include <cstddef>
#include <variant>
#include <vector>

namespace agora {

/// What a tool asks of the cluster, or a framework of its own state.
using read_question = std::variant<session::ToolRequest, session::StateRequest>;

/// Questions that wait for their read barriers at once, in number and bytes;
/// further ones are refused with errc::limit_reached.
struct waiting_reads_limits {
  size_t requests = 10'000;
  size_t bytes = size_t{16} << 20;
};

/// Reads that wait for the proof that this master still led after they came.
/// One barrier is under way at a time, and proves it for all that had come
/// before it was sent; those that come meanwhile wait for the next one.
class waiting_reads {
public:
  struct read {
    session_number session = 0;
    read_question question;
    size_t bytes = 0;
  };

  explicit waiting_reads(waiting_reads_limits limits = {}) : limits_(limits) {
    // nop
  }

  /// Queues a question.
  /// @returns errc::limit_reached: it was not taken, and is as it was.
  status add(session_number session, read_question&& question);

  /// @returns whether a barrier has to be asked for now, for all that wait.
  bool begin_barrier();

  /// The barrier was answered or refused. @returns whom that is about, in the
  /// order in which they came.
  std::vector<read> end_barrier();

  /// Nobody waits at the other end any more.
  void forget(session_number session);

  size_t size() const {
    return waiting_.size() + covered_.size();
  }

private:
  waiting_reads_limits limits_;
  bool under_way_ = false;
  /// Came before the barrier that is under way.
  std::vector<read> covered_;
  std::vector<read> waiting_;
  /// Of both.
  size_t bytes_ = 0;
};

} // namespace agora
