// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"
#include "runtime/base/result.hpp"

#include "agora/job/state.pb.h"

namespace agora::jobs {

/// The latest idempotency keys, and the run that each has led to.
class request_table {
public:
  request_table(kit::commit_queue& commits, size_t limit)
    : commits_(commits), limit_(limit) {
    // nop
  }

  /// The run's id; empty if the key is new or empty. It fails for a malformed
  /// key, and for one that came with another `request`.
  result<std::string> find(const std::string& key,
                           const std::string& request) const;

  /// Does nothing for an empty key.
  void add(const std::string& key, const std::string& request,
           const std::string& run);

  /// @returns false unless it is a valid record of this table.
  bool load(const std::string& key, const std::string& value);

private:
  kit::commit_queue& commits_;
  size_t limit_;
  std::map<std::string, RequestRecord> records_;
  std::map<uint64_t, std::string> keys_;
};

} // namespace agora::jobs
