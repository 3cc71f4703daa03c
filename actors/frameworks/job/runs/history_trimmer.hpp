// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/state/job_context.hpp"

namespace agora::jobs {

/// Erases the oldest ended runs. Those of an open workflow stay, since they are
/// its progress.
class history_trimmer {
public:
  explicit history_trimmer(job_context& context) : context_(context) {
    // nop
  }

  /// Keeps a job within its `history`.
  void trim(const job_entry& job);

  /// Keeps all jobs within job_limits::history_bytes.
  void trim_total();

private:
  bool erase_one();

  job_context& context_;
  /// When a search last found nothing to erase.
  timestamp searched_at_ = 0;
};

} // namespace agora::jobs
