// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/history/queries.hpp"
#include "storage/history/segment_replay.hpp"

namespace agora::history {

/// A valid query, narrowed to what its caller may see.
struct query_plan {
  const store_reader& data;
  const Query& query;
  const query_context& context;
  int64_t since_ns = 0;
  int64_t until_ns = 0;
  /// Of the history.
  int64_t end_ns = 0;
  size_t limit = 0;
  /// Those that touch its times and roles.
  std::vector<const Segment*> segments = {};
  uint64_t bytes_read = 0;

  /// Whether the event passes the filters, and the caller may see it.
  bool selects(const Event& event) const;

  /// @returns errc::limit_reached beyond query_context::read_limit.
  status count_read(uint64_t bytes);
};

/// Whether an app's or a job's id passes a filter. One that ends with a slash
/// names a group, and an empty one passes all.
bool matches_id(const std::string& filter, const std::string& id);

/// A page ends after the item that reaches it.
inline constexpr size_t answer_page_bytes = size_t{2} << 20;

/// Answers a query of the kind EVENTS.
status search_events(query_plan& plan, Answer& out);

/// Whether an Event or a Usage is of one of the project's apps or jobs.
bool is_of_project(const project_scope& project, const auto& item) {
  return project.has_role(access_scope(item))
         && (project.contains(item.app()) || project.contains(item.job()));
}

} // namespace agora::history
