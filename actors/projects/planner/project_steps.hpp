// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/image_inspector.hpp"
#include "actors/projects/planner/project_release.hpp"

#include <memory>

namespace agora::compose {

/// The steps for the action of `request`.
/// @param cluster With the rights of the request's sender.
std::unique_ptr<procedure> make_procedure(site_access cluster, std::string id,
                                          ProjectRequest request);

/// What all actions share. Each step names the next one.
///
/// A new leader takes a request from its first step again, so all steps can be
/// repeated: an image is built once for equal sources, a bind is compared with
/// its volume, a secret with its stored value, and a release names its request.
class project_steps : public procedure {
public:
  project_steps(site_access cluster, std::string id, ProjectRequest request)
    : project(std::move(cluster), std::move(id), std::move(request)) {
    // nop
  }

  step_report advance(instant now) final;

  void take(Answer given) final {
    answer = std::move(given);
  }

  void wind_up(bool undoes) final;

protected:
  using step_result = result<next_step>;
  using step = std::function<step_result()>;

  virtual step_result begin() = 0;

  /// Once the releases are loaded: takes over what earlier leaders have made.
  void adopt_traces();

  void enter(Stage stage);

  /// Goes on with `then` in a step of its own, so that a cancellation can come
  /// between.
  next_step go(step then, step_pause pause = {});

  /// `then` finds the sender's `answer`.
  next_step ask(Question question, step then);

  /// Asks for the project's files, with its present options.
  /// @param images See Question::Translate.
  next_step translate(step then,
                      const std::map<std::string, std::string>& images = {});

  /// Goes on once the inspector is no longer busy.
  next_step await_inspections(step then);

  /// Goes on once that deployment has succeeded.
  next_step await_deployment(const std::string& id, instant deadline,
                             step then);

  /// Repeats `ask` until it names nothing that is awaited, or --wait-timeout is
  /// over. `then` learns whether it has had to wait.
  step_result await_operators(const std::function<result<std::string>()>& ask,
                              const std::function<step_result(bool)>& then);

  static constexpr step_pause agent_pause{100};

  /// Whether to plan again after that pause, since the cluster has just
  /// started.
  bool should_await_agent();

  /// Has `send` carry out the plan, again after each deployment that it needs,
  /// and passes its last status to `then`.
  step_result carry_out(site_plan& plan, const std::function<status()>& send,
                        const std::function<step_result(const status&)>& then);

  /// With what --wait follows.
  [[nodiscard]] Outcome outcome_of(const site_plan& plan) const;

  deployed_project project;
  project_release release{project};
  image_inspector inspector{project};
  Answer answer;

private:
  void tell_traces();
  step_result look_at_deployment(const std::string& id, instant began,
                                 instant deadline, const step& then);
  step_result remove_jobs(bool undoes);
  step_result remove_secrets();
  step_result remove_volumes(instant deadline);

  step next_ = std::bind_front(&project_steps::begin, this);
  Stage stage_ = PLANNING;
  size_t told_traces_ = 0;
  std::optional<instant> awaits_agent_since_;
  std::optional<instant> awaits_operators_since_;
  /// When the awaited deployment was first seen to have ended.
  std::optional<instant> deployed_at_;
};

// Each of these files has the steps of its actions.

std::unique_ptr<procedure> make_up_steps(site_access cluster, std::string id,
                                         ProjectRequest request);

std::unique_ptr<procedure> make_settings_steps(site_access cluster,
                                               std::string id,
                                               ProjectRequest request);

std::unique_ptr<procedure>
make_removal_steps(site_access cluster, std::string id, ProjectRequest request);

} // namespace agora::compose
