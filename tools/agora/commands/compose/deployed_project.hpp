// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/compose_translation.hpp"
#include "tools/agora/commands/site/site_cluster.hpp"

namespace agora::compose {

/// Marks a project's apps and jobs, since its group may hold others too.
inline constexpr const char* project_label = "compose.project";
/// The project's own volumes among those that a service mounts.
inline constexpr const char* volumes_label = "compose.volumes";

/// The ids of its shared volumes, and the names of its external ones.
std::set<std::string> mounted_volumes(const site_object& object);

status write_json(const json_value& answer);

/// What a cluster has of one project, and the steps that `up` and `down` share.
struct deployed_project {
  deployed_project(const tool_settings& tool, const app_settings& app,
                   std::string project_name);
  deployed_project(const deployed_project&) = delete;
  deployed_project& operator=(const deployed_project&) = delete;

  /// Fills in the members from `listing` on.
  status load();

  const site_object* find(const std::string& kind, const std::string& id) const;

  /// Whether `up` has made this object of `present`.
  bool owns(const site_object& object) const;

  /// Those of the group that have not ended, on agents that can be reached.
  result<std::vector<session::TaskSummary>>
  live_tasks(bool with_changed_secrets);

  /// @param wanted Those with null `fields` are deleted.
  result<site_plan> plan(const site_objects& wanted);

  /// Prints the changes. Only a dry run shows values, which may be passwords.
  status show(const site_plan& planned) const;

  status apply(site_plan& planned, bool waits);

  /// The role of its secrets.
  std::string role() const {
    return facts.scope.empty() ? "*" : facts.scope;
  }

  std::string name;
  std::string group;
  bool is_forced;
  /// Always with `force`, because plan() decides what may be taken over.
  app_settings settings;
  site_cluster cluster;

  scheduler_listing listing;
  /// All objects of the tenant's schedulers, jobs included.
  site_objects present;
  /// Into `present`, by kind and id.
  std::map<std::pair<std::string, std::string>, const site_object*> index;
  master_facts facts;
  translation_options options;
};

} // namespace agora::compose
