// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/shipping/shipped_sources.hpp"

namespace agora {

/// What follows from the receiver's answer to a batch.
struct delivery_verdict {
  /// If set, the lines are read and sent again after this pause.
  std::optional<std::chrono::milliseconds> retry_after = {};
  int64_t rejected_lines = 0;
  /// Empty if all is well. Unset if the answer tells nothing about that.
  std::optional<std::string> problem = {};
};

/// Decides how large requests are, and when their lines are sent again.
class delivery_machine {
public:
  int64_t batch_bytes() const {
    return batch_bytes_;
  }

  /// Whether a notice must be sent before judge(). VictoriaLogs also answers a
  /// wrong path with 400, so the lines are to blame only if it takes another.
  bool needs_notice(const log_batch& batch,
                    const result<http_response>& answer) const;

  /// @param random Spreads the retries of many agents.
  delivery_verdict judge(const log_batch& batch,
                         const result<http_response>& answer,
                         bool is_notice_accepted, uint32_t random);

private:
  static constexpr int64_t batch_bytes_limit = int64_t{512} << 10;

  bool must_split(const log_batch& batch, int http_status) const;

  int64_t batch_bytes_ = batch_bytes_limit;
  int failures_ = 0;
};

} // namespace agora
