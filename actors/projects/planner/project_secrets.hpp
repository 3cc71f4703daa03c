// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/secret_planner.hpp"
#include "actors/projects/planner/project_release.hpp"

namespace agora::compose {

/// Counts the rotations of an app's secrets, and its starts after a failure. A
/// restart could neither join the project's deployment nor replace a stuck one,
/// as a changed label does.
inline constexpr const char* renewals_label = "compose.secrets";

/// The project's apps whose instances started before a rotation, unless a
/// deployment replaces those anyway.
result<std::set<std::string>>
apps_with_rotated_secrets(deployed_project& project);

/// Removes one version of a secret, if it exists.
status remove_secret(deployed_project& project, const std::string& reference);

/// Asks the cluster for what plan_secrets() needs, and carries out the plan.
class project_secrets {
public:
  project_secrets(deployed_project& project, const project_release& release);

  /// Plans on the first call, and gives `objects` their secrets. It refuses
  /// what would replace another's value, or name another project's secret.
  status name_in(site_objects& objects,
                 const std::vector<secret_value>& wanted);

  /// The new versions have no effect on the project until a release names them.
  status send();

  /// Names the secrets that are created or changed.
  void add_changes(Plan& shown) const;

private:
  result<secret_plan> make_plan();
  status compare_values(const variables& values);
  void find_references();
  variables unreleased_secrets() const;
  status check_room() const;
  status check_unshared() const;
  status check_foreign(const site_objects& objects) const;

  deployed_project& project_;
  const project_release& release_;
  secret_sender sender_;
  std::vector<secret_value> wanted_;
  /// The ids of the objects that are deployed, and the secrets that they name.
  std::set<std::string> defined_;
  std::set<std::string> named_;
  secret_facts facts_;
  secret_plan plan_;
  bool is_planned_ = false;
};

} // namespace agora::compose
