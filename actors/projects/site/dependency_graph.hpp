// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/site_object.hpp"

#include <map>
#include <set>

namespace agora {

/// The dependencies among one scheduler's objects after some edits. It orders
/// the edits across requests, as a deployment does within one.
class dependency_graph {
public:
  /// @param edits Those with null fields are deletions.
  dependency_graph(const site_objects& present, const site_objects& edits);

  /// Fails for a cycle, or for a chain that is too long.
  const status& check() const {
    return failure_;
  }

  /// 0 if no dependency concerns the object. Otherwise it is higher than that
  /// of all that the object depends on.
  size_t position_of(const site_object& object) const;

  /// The ids that these depend on, directly or not, other than their own.
  std::set<std::string> needs_of(const site_objects& objects) const;

  /// Those of its own dependencies that name no service and no group.
  std::vector<std::string> missing_for(const site_object& object) const;

private:
  /// Each id has two: one for when it may start, and one for when it is ready.
  struct node {
    std::vector<std::string> needs;
    bool is_service = false;
    bool is_visited = false;
    /// 0 until all that it needs has been visited.
    size_t position = 0;
    /// The services in the longest chain that begins here.
    size_t chain = 0;
  };

  void add_id(const std::string& id);
  void visit(const std::string& name, size_t depth);
  bool is_linked(const std::string& id) const;

  std::map<std::string, node> nodes_;
  /// The ids at both ends of each dependency, before and after the edits.
  std::set<std::string> linked_;
  size_t positions_ = 0;
  status failure_;
};

} // namespace agora
