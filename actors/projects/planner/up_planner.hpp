// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/bind_checks.hpp"
#include "actors/projects/planner/image_choice.hpp"
#include "actors/projects/planner/job_images.hpp"
#include "actors/projects/planner/project_secrets.hpp"

namespace agora::compose {

/// Makes the plan of one `up` from its translation, and from all that its steps
/// have found out so far.
struct up_planner {
  up_planner(deployed_project& deployed, const project_release& release)
    : project(deployed), secrets(deployed, release) {
    // nop
  }

  up_planner(const up_planner&) = delete;
  up_planner& operator=(const up_planner&) = delete;

  /// Fills in `site`.
  status take(const Translation& sent);

  /// Once the images are chosen: tells the new findings, and gives the
  /// definitions their secrets.
  status complete();

  /// Also fills in `planned`.
  result<site_plan> make_plan();

  deployed_project& project;
  project_secrets secrets;
  translation site;
  image_choice choice{project, site};
  /// What the last plan was made of.
  site_objects planned;
  /// The apps whose images' VOLUMEs are not known.
  std::set<std::string> uninspected;
  sent_binds uploaded;
  image_digests job_digests;
  /// The services that must start anew, although their definitions are the
  /// same.
  std::set<std::string> outdated;

private:
  [[nodiscard]] bool defines(const std::string& kind,
                             const std::string& id) const {
    return defined_.contains({kind, id});
  }

  void mark_image(const site_object& service, const site_object* old,
                  json_value& labels) const;
  void mark(site_object& service) const;
  [[nodiscard]] bool has_successor(const site_object& orphan) const;
  void add_removals(site_objects& wanted, std::vector<std::string>& errors,
                    std::vector<std::string>& warnings) const;

  /// The kinds and ids of the objects in `site`.
  std::set<std::pair<std::string, std::string>> defined_;
  /// The ids of the services of other profiles.
  std::set<std::string> inactive_;
  /// The keys and reasons of the findings that have been told.
  std::set<std::string> reported_;
};

} // namespace agora::compose
