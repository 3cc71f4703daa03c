// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/contract/project_scope.hpp"
#include "storage/history/segment_replay.hpp"

namespace agora::history {

/// The segment in which the last page of `--at` has ended. Without it each page
/// would replay the segment, which is quadratic in the running tasks. One
/// thread uses it, for one history.
struct replay_cache {
  std::string key;
  replayed_segment replayed;
};

/// What the master knows of a query's caller, and of the present.
struct query_context {
  /// The caller sees this role and those below it; empty: all.
  std::string role = {};
  /// When the caller's tenant was created. Earlier events were a namesake's.
  int64_t tenant_since_ns = 0;
  /// OPERATOR events need the permission that the audit log needs.
  bool may_audit = true;
  /// 0 on a standby: it cannot know that nothing has happened since `applied`.
  int64_t now_ns = 0;
  /// Of the state. A history that ends before it has a gap up to now.
  position applied = {};
  /// Bytes of events that the query may read.
  uint64_t read_limit = uint64_t{2} << 30;
  /// May be null.
  replay_cache* cache = nullptr;
  /// If it has a group, the caller sees only the apps and jobs in that.
  project_scope project = {};
};

/// @returns errc::invalid_argument naming the field; errc::limit_reached if the
///          query is too wide; the store's error.
result<Answer> answer_query(const store_reader& data, const Query& query,
                            const query_context& context);

} // namespace agora::history
