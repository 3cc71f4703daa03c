// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/volumes/move_requests.hpp"
#include "actors/projects/compose/translation/translation_codec.hpp"
#include "actors/projects/planner/operated_services.hpp"
#include "actors/projects/planner/project_rules.hpp"
#include "actors/projects/planner/project_steps.hpp"
#include "actors/projects/planner/up_checks.hpp"
#include "actors/projects/planner/up_planner.hpp"

#include <algorithm>
#include <functional>

namespace agora::compose {

namespace {

using volumes_by_app = std::map<std::string, std::set<std::string>>;

volumes_by_app without_empty(volumes_by_app all) {
  std::erase_if(all, [](const auto& entry) {
    return entry.second.empty();
  });
  return all;
}

/// `agora up`. The steps stand in their order.
class up_steps final : public project_steps {
public:
  using project_steps::project_steps;

private:
  step bound(step_result (up_steps::*member)()) {
    return std::bind_front(member, this);
  }

  step_result begin() override {
    enter(PLANNING);
    project.options = {};
    project.apps_needing_volumes.clear();
    plan_ = {};
    planner_ = std::make_unique<up_planner>(project, release);
    if (auto failed = release.load())
      return failed;
    adopt_traces();
    if (auto refused = release.check_history())
      return refused;
    if (auto failed = project.load())
      return failed;
    const auto& asked = project.request;
    if (auto refused
        = choose_rules(project, asked.has_docker_rules()
                                  ? std::optional{asked.docker_rules()}
                                  : std::nullopt))
      return refused;
    project.options.awaits_image_volumes = true;
    return translate(bound(&up_steps::take_translation));
  }

  step_result take_translation() {
    if (auto bad = planner_->take(answer.translation()))
      return bad;
    names_backups_ = answer.translation().names_backups();
    awaits_ports_ = answer.translation().awaits_ports();
    // An earlier leader has released it, and only the outcome is missing.
    return release.number() != 0 ? end({}) : choose_images();
  }

  step_result choose_images() {
    if (auto failed = planner_->choice.choose(inspector))
      return failed;
    if (inspector.is_busy())
      return await_inspections(bound(&up_steps::choose_images));
    auto refused = planner_->complete();
    return refused ? refused : check();
  }

  /// Nothing is built or sent for a plan that cannot work.
  step_result check() {
    if (auto refused = check_operated(project, planner_->site.operated))
      return refused;
    auto plan = planner_->make_plan();
    auto failed
      = plan ? add_launch_obstacles(project, planner_->site.objects, *plan)
             : plan.error();
    if (should_await_agent())
      return go(bound(&up_steps::check), agent_pause);
    if (failed)
      return failed;
    project.events.warn(plan->warnings);
    if (auto refused = project.events.check(plan->errors))
      return refused;
    plan_ = std::move(*plan);
    if (project.request.dry_run() || planner_->choice.builds.empty())
      return go(bound(&up_steps::provide));
    enter(BUILDING);
    Question question;
    *question.mutable_jobs() = project.open_jobs();
    *question.mutable_build() = planner_->choice.question();
    return ask(std::move(question), bound(&up_steps::take_images));
  }

  step_result take_images() {
    auto failed = planner_->choice.take(answer);
    // A build may take long enough for the cluster to change.
    if (!failed && answer.is_new())
      failed = project.load();
    return failed ? failed : provide();
  }

  /// A database is ready before a migration or a service can ask for it.
  step_result provide() {
    if (planner_->site.operated.empty() || project.request.dry_run())
      return send_secrets();
    if (auto outdated = release.check_newest())
      return outdated;
    return await_operators(
      [this] {
        return provide_operated(project, planner_->site.operated);
      },
      [this](bool has_waited) {
        auto failed = has_waited ? project.load() : status{};
        return failed ? failed : send_secrets();
      });
  }

  step_result send_secrets() {
    auto is_dry = project.request.dry_run();
    if (auto failed = is_dry ? status{} : planner_->secrets.send())
      return failed;
    auto rotated = apps_with_rotated_secrets(project);
    if (!rotated)
      return rotated.error();
    planner_->outdated = std::move(*rotated);
    if (project.options.docker_rules)
      planner_->outdated.merge(stopped_apps(project));
    known_volumes_ = project.options.image_volumes;
    if (is_dry)
      return plan_with_images();
    planner_->choice.name_images();
    return resolve_digests();
  }

  step_result resolve_digests() {
    auto digests
      = resolve_job_images(project, inspector, planner_->site.objects);
    if (!digests)
      return digests.error();
    if (inspector.is_busy()) {
      enter(INSPECTING);
      return await_inspections(bound(&up_steps::resolve_digests));
    }
    planner_->job_digests = std::move(*digests);
    return project.options.docker_rules ? inspect_volumes()
                                        : plan_with_images();
  }

  step_result inspect_volumes() {
    auto unknown = inspect_images(project, inspector, planner_->site.objects);
    if (!unknown) {
      enter(INSPECTING);
      return await_inspections(bound(&up_steps::inspect_volumes));
    }
    planner_->uninspected = std::move(*unknown);
    return plan_with_images();
  }

  step_result plan_with_images() {
    project.options.awaits_image_volumes = false;
    const auto& volumes = project.options.image_volumes;
    auto has_learned
      = known_volumes_ != volumes || !planner_->uninspected.empty();
    // Most images have no VOLUME, and their release needs the sender no more.
    auto needs_volumes
      = has_learned
        && (names_backups_
            || without_empty(known_volumes_) != without_empty(volumes));
    if (needs_volumes || (awaits_ports_ && !project.request.dry_run()))
      return translate(bound(&up_steps::take_second_translation),
                       planner_->choice.images);
    auto failed = !has_learned && planner_->outdated.empty()
                      && planner_->choice.builds.empty()
                      && planner_->job_digests.empty()
                    ? status{}
                    : plan_again();
    return failed ? failed : step_result{go(bound(&up_steps::fill_volumes))};
  }

  /// It has a volume for each VOLUME of the images, and their ports.
  step_result take_second_translation() {
    auto failed = planner_->take(answer.translation());
    if (!failed)
      failed = planner_->complete();
    if (!failed)
      failed = check_volumes_stay(project, planner_->site.objects);
    if (!failed)
      failed = plan_again();
    return failed ? failed : step_result{go(bound(&up_steps::fill_volumes))};
  }

  /// For the apps that check() has left out, which have their roles now.
  status check_deferred() {
    if (std::exchange(project.apps_needing_volumes, {}).empty())
      return {};
    plan_.warnings.clear();
    if (auto failed
        = add_launch_obstacles(project, planner_->site.objects, plan_))
      return failed;
    project.events.warn(plan_.warnings);
    return project.events.check(plan_.errors);
  }

  /// The volumes get their files before any service starts on them.
  step_result fill_volumes() {
    if (auto refused = check_deferred())
      return refused;
    // Another request may have made a new one by now, on another agent.
    if (!plan_.of_masters.empty() && !project.request.dry_run()) {
      auto failed = project.load();
      if (!failed)
        failed = plan_again();
      if (failed)
        return failed;
    }
    if (planner_->site.uploads.empty() || project.request.dry_run())
      return show_plan();
    // Services see the files at once, whatever becomes of this request.
    if (auto outdated = release.check_newest())
      return outdated;
    enter(FILLING_VOLUMES);
    if (auto failed = project.change_volumes(plan_))
      return failed;
    planner_->choice.name_images();
    Question question;
    *question.mutable_jobs() = project.open_jobs();
    *question.mutable_send_binds() = binds_to_send(project, planner_->site);
    return ask(std::move(question), bound(&up_steps::take_sent_binds));
  }

  step_result take_sent_binds() {
    auto& sent = planner_->uploaded;
    sent.times = {answer.sent_times().begin(), answer.sent_times().end()};
    sent.held_back = {answer.held_back().begin(), answer.held_back().end()};
    if (auto failed = sent.times.empty() && sent.held_back.empty()
                        ? status{}
                        : plan_with_filled_volumes())
      return failed;
    plan_.of_masters.clear();
    return show_plan();
  }

  /// The new volumes have taken their room, so a plan that made them again
  /// would need it twice. They stay among the changes that the user sees.
  status plan_with_filled_volumes() {
    auto volumes = planning::list_volumes(project.cluster.ask);
    if (!volumes)
      return volumes.error();
    project.facts.volumes = std::move(*volumes);
    auto is_of_volume = [](const json_value& change) {
      return change["kind"].text() == "volume";
    };
    auto made = std::move(plan_.changes);
    std::erase_if(made, std::not_fn(is_of_volume));
    if (auto failed = plan_again())
      return failed;
    plan_.unchanged += std::erase_if(plan_.changes, is_of_volume);
    plan_.unchanged -= std::min(plan_.unchanged, made.size());
    plan_.changes.insert(plan_.changes.begin(), made.begin(), made.end());
    return {};
  }

  step_result show_plan() {
    planner_->secrets.add_changes(project.show(plan_));
    if (project.request.dry_run())
      return end({});
    enter(RELEASING);
    return carry_out(
      plan_,
      [this] {
        return release.apply(plan_, planner_->planned);
      },
      std::bind_front(&up_steps::end, this));
  }

  step_result end(const status& failure) {
    constexpr int attempts_limit = 5;
    if (release.was_overtaken() && ++attempts_ < attempts_limit) {
      project.events.add().set_progress(
        "another release has begun meanwhile; planning again");
      // That release may name them.
      project.traces = {.has_jobs = project.traces.has_jobs};
      return go(bound(&up_steps::begin));
    }
    if (failure)
      return failure;
    const auto& site = planner_->site;
    auto outcome = outcome_of(plan_);
    for (const auto& object : site.objects)
      if (site.needs_balancer && object.kind != "volume")
        outcome.add_published(object.id);
    outcome.set_http_port(project.options.http_port);
    for (const auto& found : site.findings)
      *outcome.add_findings() = encode_finding(found);
    outcome.set_skips_builds(!planner_->choice.builds.empty());
    outcome.set_skips_binds(!site.uploads.empty());
    return next_step{std::move(outcome)};
  }

  status plan_again() {
    auto plan = planner_->make_plan();
    if (!plan)
      return plan.error();
    plan_ = std::move(*plan);
    return project.events.check(plan_.errors);
  }

  std::unique_ptr<up_planner> planner_;
  site_plan plan_;
  /// The images' VOLUMEs with which the files were first translated.
  volumes_by_app known_volumes_;
  bool names_backups_ = false;
  bool awaits_ports_ = false;
  int attempts_ = 0;
};

} // namespace

std::unique_ptr<procedure> make_up_steps(site_access cluster, std::string id,
                                         ProjectRequest request) {
  return std::make_unique<up_steps>(std::move(cluster), std::move(id),
                                    std::move(request));
}

} // namespace agora::compose
