// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/volume_objects.hpp"
#include "tools/agora/commands/compose/deployed_project.hpp"
#include "tools/agora/commands/volume/data_notices.hpp"

namespace agora::compose {

/// The steps that `down` and `project remove` share, in their order.
struct project_remover {
  void choose_objects();

  /// Fills in `deleted` and `kept`.
  /// @param source The project's files, if they are at hand.
  void choose_volumes(bool deletes, const std::optional<model>& source);

  /// Prints what would go.
  result<site_plan> show_plan() const;

  /// Removes the services, waits for their tasks, and destroys the volumes.
  status remove(site_plan& plan) const;

  status print_outcome(const site_plan& plan) const;

  deployed_project& project;
  /// The project's own by its releases, though no service may have them now.
  std::set<std::string> released_volumes = {};
  /// The kinds and ids of what the caller deletes afterwards.
  std::vector<std::pair<std::string, std::string>> also_listed = {};
  site_objects removals = {};
  std::map<std::string, named_volume> volumes
    = named_volumes_in(project.facts.volumes, project.facts.scope);
  std::vector<std::string> deleted = {};
  std::vector<std::string> kept = {};

private:
  /// Volumes have no labels. The files say which are the project's, or without
  /// them its services.
  std::set<std::string> own_volumes(const std::optional<model>& source) const;

  /// Docker never deletes a bind, so people keep their dumps there. Without the
  /// files, a named volume may pass for one.
  std::set<std::string> binds(const std::optional<model>& source) const;

  /// No deployment covers the runs of jobs, or the tasks of an earlier `down`.
  status await_tasks(std::chrono::steady_clock::time_point deadline) const;

  void name_data(const std::vector<std::string>& ids, data_fate fate) const;
};

} // namespace agora::compose
