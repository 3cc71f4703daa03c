// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/deployed_project.hpp"
#include "tools/agora/commands/compose/release_client.hpp"

namespace agora::compose {

/// Empty without git, or outside of a repository.
std::string ask_git(const std::string& directory,
                    std::initializer_list<const char*> words);

/// What a release is made of, besides its definitions.
struct release_origin {
  /// Where git is asked for the commit; empty for nowhere.
  std::string directory = {};
  /// Its Compose files, as source_to_keep() gives them.
  json_value source = {};
  /// They are those of the latest release, with other variables.
  bool reuses_source = false;
  /// When the command has read them.
  std::chrono::steady_clock::time_point read_at
    = std::chrono::steady_clock::now();
  /// It must not replace a release whose command began after `read_at`.
  bool yields = false;
};

/// Applies the plan of one `up` as a release, which the scheduler then finishes
/// without the tool.
class project_release {
public:
  project_release(deployed_project& project, const release_flags& flags,
                  const release_origin& origin)
    : project_(project), flags_(flags), origin_(origin) {
    // nop
  }

  /// Call it before the project is loaded: a release that begins in between
  /// must not go unnoticed.
  status load();

  /// @param wanted All that `plan` was made of.
  status apply(site_plan& plan, const site_objects& wanted);

  /// Whether apply() has changed nothing because another release came first, so
  /// that the plan is outdated.
  bool was_overtaken() const {
    return was_overtaken_;
  }

  /// 0 if apply() has made no release.
  uint32_t number() const {
    return number_;
  }

  /// 0 if load() has seen none.
  uint32_t latest_number() const {
    return static_cast<uint32_t>(latest_["number"].number());
  }

  /// The project's secrets that its releases name, the newest first. Null from
  /// a scheduler of 0.24, which keeps neither those nor sources.
  const json_value& secrets() const {
    return secrets_;
  }

private:
  release_client client() const;
  void add_origin(json_value& request) const;
  json_value source() const;
  json_value request_for(const site_plan& plan,
                         const site_objects& wanted) const;
  status check_fits(const site_plan& plan, const site_objects& wanted) const;
  status follow(const site_plan& plan);

  deployed_project& project_;
  const release_flags& flags_;
  const release_origin& origin_;
  /// Null if there is none.
  json_value latest_;
  json_value secrets_;
  /// The release whose images it runs; null for none.
  json_value promoted_;
  uint32_t number_ = 0;
  bool was_overtaken_ = false;
};

} // namespace agora::compose
