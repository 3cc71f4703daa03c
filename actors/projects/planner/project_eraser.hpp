// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/project_remover.hpp"
#include "actors/projects/planner/release_client.hpp"
#include "runtime/contract/project_scope.hpp"

namespace agora::compose {

/// What `agora project remove` takes away beyond `down --volumes`.
class project_eraser {
public:
  explicit project_eraser(project_remover& of_services)
    : remover_(of_services) {
    // nop
  }

  /// Also has the remover choose. Refuses if others need a part of the project.
  status choose();

  /// After the remover. The releases go last, so that a project stays listed
  /// until all of it is gone.
  status erase();

private:
  [[nodiscard]] project_scope scope() const;
  void take_name_of_services();
  [[nodiscard]] status check_unused() const;
  void choose_secrets();
  status choose_variables();
  status choose_releases();

  project_remover& remover_;
  deployed_project& project_ = remover_.project;
  release_client releases_{project_.scheduler, project_.group};
  master_edit secret_removals_;
  json_value unset_variables_ = json_object{};
  bool has_branch_ = false;
};

} // namespace agora::compose
