// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/deployed_project.hpp"

// The services of a project that an operator runs, such as its database. No
// release holds them, so no rollback changes them. docs/frameworks/operators.md
// has the two routes.

namespace agora::compose {

/// Tells what the operators would change, or refuses. It changes nothing.
/// @param wanted translation::operated.
status check_operated(deployed_project& project, const site_objects& wanted);

/// Asks the operators for them, and starts one that is missing.
/// @returns what is still awaited; empty once all are ready.
result<std::string> provide_operated(deployed_project& project,
                                     const site_objects& wanted);

/// What `down` and `project remove` ask of the operators.
class operated_removal {
public:
  operated_removal(deployed_project& project, bool deletes_data)
    : project_(project), deletes_data_(deletes_data) {
    // nop
  }

  /// Finds the project's own among the group's owned apps, and warns of others.
  status choose();

  /// @returns what is still awaited; empty once all have stopped.
  result<std::string> withdraw();

  [[nodiscard]] bool has(const std::string& id) const {
    return operators_.contains(id);
  }

  /// The ids whose data is deleted.
  std::vector<std::string> deleted;

private:
  [[nodiscard]] result<scheduler_answer>
  ask(const std::string& framework, const std::string& id, bool is_dry) const;

  deployed_project& project_;
  bool deletes_data_;
  /// By id.
  std::map<std::string, std::string> operators_;
};

} // namespace agora::compose
