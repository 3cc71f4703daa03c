// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/translation_codec.hpp"
#include "actors/projects/planner/project_eraser.hpp"
#include "actors/projects/planner/project_steps.hpp"
#include "runtime/base/words.hpp"

namespace agora::compose {

namespace {

/// `agora down` and `agora project remove`. The steps stand in their order.
class removal_steps final : public project_steps {
public:
  using project_steps::project_steps;

private:
  step_result begin() override {
    auto failed = release.load();
    if (!failed)
      failed = project.load();
    if (failed)
      return failed;
    const auto& confirmed = project.request.confirmed();
    if (project.request.has_confirmed() && !release.latest_time().empty()
        && release.latest_time() != confirmed.released_at())
      return fail(errc::conflict, project.group
                                    + " has been released again meanwhile, so "
                                      "its removal has stopped");
    remover_ = std::make_unique<project_remover>(project_remover{
      project, {confirmed.volumes().begin(), confirmed.volumes().end()}});
    if (auto unanswered = remover_->operated.choose())
      return unanswered;
    if (project.request.action() == ProjectRequest::REMOVE) {
      eraser_ = std::make_unique<project_eraser>(*remover_);
      auto refused = eraser_->choose();
      // An earlier leader has removed all of it.
      if (code_of(refused) == errc::not_found
          && project.request.has_confirmed())
        return end();
      return refused ? refused : show_plan();
    }
    // These rules make the most binds volumes, so that all are known and
    // spared.
    project.options.docker_rules = true;
    if (project.request.with_files())
      return translate(std::bind_front(&removal_steps::take_files, this));
    return choose(std::nullopt);
  }

  step_result take_files() {
    auto files = decode_translation(answer.translation(), project.group,
                                    project.listing.tenant);
    return files ? choose(std::move(*files)) : files.error();
  }

  step_result choose(const std::optional<translation>& files) {
    remover_->choose_objects();
    remover_->choose_volumes(project.request.deletes_volumes(), files);
    return show_plan();
  }

  step_result show_plan() {
    auto plan = remover_->show_plan();
    if (!plan)
      return plan.error();
    plan_ = std::move(*plan);
    if (project.request.dry_run())
      return end();
    Question question;
    auto& confirm = *question.mutable_confirm();
    const auto& volumes = remover_->deleted;
    auto lost = remover_->operated.deleted;
    lost.insert(lost.end(), volumes.begin(), volumes.end());
    if (eraser_)
      confirm.set_text("Remove all of this from " + project.group
                       + ", for good?");
    else if (!lost.empty())
      confirm.set_text("Delete the data of " + join_words(lost, ", ")
                       + ", for good?");
    auto& removal = *confirm.mutable_removal();
    removal.set_released_at(release.latest_time());
    removal.mutable_volumes()->Add(volumes.begin(), volumes.end());
    return ask(std::move(question),
               std::bind_front(&removal_steps::remove_services, this));
  }

  step_result remove_services() {
    enter(REMOVING);
    deadline_ = project.now + project.wait_timeout();
    return carry_out(
      plan_,
      [this] {
        return project.apply(plan_);
      },
      [this](const status& failure) {
        return failure ? failure : await_deployments();
      });
  }

  step_result await_deployments() {
    if (plan_.deployments.empty())
      return remove_leftovers();
    auto id = plan_.deployments.begin()->second;
    plan_.deployments.erase(plan_.deployments.begin());
    // NOLINTNEXTLINE(*.NewDeleteLeaks): it misreads a moved std::function.
    return await_deployment(
      id, deadline_, std::bind_front(&removal_steps::await_deployments, this));
  }

  step_result remove_leftovers() {
    auto ids = remover_->list_leftovers();
    if (!ids)
      return ids.error();
    for (const auto& id : *ids)
      if (auto failed = remove_temporary_job(project.scheduler, id))
        return failed;
    return go(std::bind_front(&removal_steps::await_tasks, this));
  }

  step_result await_tasks() {
    constexpr step_pause look_pause{100};
    auto has_tasks = remover_->has_tasks();
    if (!has_tasks && code_of(has_tasks.error()) != errc::timeout)
      return has_tasks.error();
    if (has_tasks && !*has_tasks)
      return go(std::bind_front(&removal_steps::stop_operated, this));
    if (project.now < deadline_)
      return next_step{look_pause};
    return fail(errc::timeout, "tasks of " + project.group
                                 + " still run after --wait-timeout");
  }

  /// Their clients have ended, so a database loses no request.
  step_result stop_operated() {
    return await_operators(
      std::bind_front(&operated_removal::withdraw, &remover_->operated),
      [this](bool /*has_waited*/) {
        return remove_data();
      });
  }

  step_result remove_data() {
    auto failed = remover_->destroy_volumes();
    if (!failed && eraser_)
      failed = eraser_->erase();
    // Without its data, no release is worth returning to.
    else if (!failed && project.request.deletes_volumes())
      failed = release.client().forget();
    return failed ? failed : end();
  }

  [[nodiscard]] step_result end() const {
    Outcome outcome;
    outcome.mutable_kept_volumes()->Add(remover_->kept.begin(),
                                        remover_->kept.end());
    return next_step{std::move(outcome)};
  }

  std::unique_ptr<project_remover> remover_;
  /// Null for `down`.
  std::unique_ptr<project_eraser> eraser_;
  site_plan plan_;
  instant deadline_;
};

} // namespace

std::unique_ptr<procedure> make_removal_steps(site_access cluster,
                                              std::string id,
                                              ProjectRequest request) {
  return std::make_unique<removal_steps>(std::move(cluster), std::move(id),
                                         std::move(request));
}

} // namespace agora::compose
