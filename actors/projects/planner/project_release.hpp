// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/deployed_project.hpp"
#include "actors/projects/planner/release_client.hpp"

namespace agora::compose {

/// Applies a plan as a release: in one commit of the scheduler, which then
/// finishes it alone.
class project_release {
public:
  explicit project_release(deployed_project& project) : project_(project) {
    // nop
  }

  /// Call it before the project is loaded: a release that begins in between
  /// must not go unnoticed.
  status load();

  /// Refuses now what apply() would refuse for the age or history of its
  /// sources.
  [[nodiscard]] status check_newest() const;

  /// Refuses a push that would take a teammate's commit out of production.
  [[nodiscard]] status check_history() const {
    return history_refusal_;
  }

  /// See site_plan::awaited.
  /// @param wanted All that `plan` was made of.
  status apply(site_plan& plan, const site_objects& wanted);

  /// Whether apply() has changed nothing because another release came first, so
  /// that the plan is outdated.
  [[nodiscard]] bool was_overtaken() const {
    return was_overtaken_;
  }

  /// The release of this request, which an earlier leader may have made; 0 for
  /// none.
  [[nodiscard]] uint32_t number() const {
    return number_;
  }

  /// 0 if load() has seen none.
  [[nodiscard]] uint32_t latest_number() const {
    return static_cast<uint32_t>(latest_["number"].number());
  }

  /// When that one was made; empty for none.
  [[nodiscard]] const std::string& latest_time() const {
    return latest_["createdAt"].text();
  }

  /// The project's secrets that its releases name, the newest first. Null from
  /// a scheduler of 0.24, which keeps neither those nor sources.
  [[nodiscard]] const json_value& secrets() const {
    return secrets_;
  }

  [[nodiscard]] release_client client() const {
    return {project_.scheduler, project_.group};
  }

private:
  [[nodiscard]] std::string signature() const;
  [[nodiscard]] double age_seconds() const;
  [[nodiscard]] status refusal_by_history(const json_array& releases) const;
  void add_origin(json_value& request) const;
  [[nodiscard]] json_value source() const;
  [[nodiscard]] json_value request_for(const site_plan& plan,
                                       const site_objects& wanted) const;

  deployed_project& project_;
  /// When the sender has read the files. They must not replace a release whose
  /// command began after that.
  instant read_at_ = instant::min();
  bool yields_ = !project_.is_forced;
  /// Null if there is none.
  json_value latest_;
  status history_refusal_;
  json_value secrets_;
  /// The release whose images it runs; null for none.
  json_value promoted_;
  uint32_t number_ = 0;
  bool was_overtaken_ = false;
};

} // namespace agora::compose
