// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/deployed_project.hpp"
#include "tools/agora/commands/compose/release_client.hpp"

namespace agora::compose {

/// Applies the plan of one `up` as a release, which the scheduler then finishes
/// without the tool.
class project_release {
public:
  /// @param directory Where git is asked for the commit; empty for nowhere.
  project_release(deployed_project& project, const release_flags& flags,
                  std::string directory)
    : project_(project), flags_(flags), directory_(std::move(directory)) {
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

private:
  release_client client() const;
  json_value request_for(const site_plan& plan,
                         const site_objects& wanted) const;
  status check_fits(const site_plan& plan, const site_objects& wanted) const;
  status follow(const site_plan& plan);

  deployed_project& project_;
  const release_flags& flags_;
  std::string directory_;
  /// Null if there is none.
  json_value latest_;
  uint32_t number_ = 0;
  bool was_overtaken_ = false;
};

} // namespace agora::compose
