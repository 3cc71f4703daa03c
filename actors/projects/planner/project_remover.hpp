// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/operated_services.hpp"
#include "actors/projects/site/volume_objects.hpp"

namespace agora::compose {

/// What `down` and `project remove` both take away.
struct project_remover {
  void choose_objects();

  /// Fills in `deleted` and `kept`.
  /// @param files The project's files, if they are at hand.
  void choose_volumes(bool deletes, const std::optional<translation>& files);

  /// Adds the event of what would go.
  result<site_plan> show_plan() const;

  /// The ids of the project's temporary jobs and consoles, which no listing of
  /// its objects has. Their clients may have been killed.
  result<std::vector<std::string>> list_leftovers() const;

  /// Whether tasks of the project still run. No deployment covers the runs of
  /// jobs, or the tasks of an earlier `down`.
  result<bool> has_tasks() const;

  status destroy_volumes() const;

  deployed_project& project;
  /// The project's own by its releases, though no service may have them now.
  std::set<std::string> released_volumes = {};
  operated_removal operated{project, project.request.deletes_volumes()
                                       || project.request.action()
                                            == ProjectRequest::REMOVE};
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
  std::set<std::string>
  own_volumes(const std::optional<translation>& files) const;

  /// Docker never deletes a bind, so people keep their dumps there. Without the
  /// files, a named volume may pass for one.
  std::set<std::string> binds(const std::optional<translation>& files) const;

  /// A serialized session::VolumeList.
  std::string listing_of(const std::vector<std::string>& ids) const;
};

} // namespace agora::compose
