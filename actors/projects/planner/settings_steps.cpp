// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/settings_planner.hpp"
#include "actors/projects/compose/translation/translation_codec.hpp"
#include "actors/projects/planner/job_images.hpp"
#include "actors/projects/planner/project_rules.hpp"
#include "actors/projects/planner/project_secrets.hpp"
#include "actors/projects/planner/project_steps.hpp"
#include "actors/projects/planner/up_checks.hpp"
#include "runtime/base/digits.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

/// `agora project set --release`. The steps stand in their order.
class settings_steps final : public project_steps {
public:
  using project_steps::project_steps;

private:
  step_result begin() override {
    if (auto failed = release.load())
      return failed;
    if (release.number() != 0)
      return next_step{outcome_of({})};
    auto latest = release.client().source();
    if (!latest)
      return latest.error();
    if (auto base = project.request.base_release();
        release.latest_number() != base
        || (*latest)["release"].number() != base)
      return fail(errc::conflict, "another release has begun meanwhile");
    jobs_ = latest->take("jobs");
    if (auto failed = project.load())
      return failed;
    auto has_rules = std::ranges::any_of(project.present, [&](const auto& old) {
      return project.owns(old) && !old.fields["dockerRules"].is_null();
    });
    if (auto refused = choose_rules(project, has_rules))
      return refused;
    return translate(std::bind_front(&settings_steps::take_translations, this));
  }

  step_result take_translations() {
    auto bad = decode(answer.former(), before_);
    if (!bad)
      bad = decode(answer.translation(), after_);
    if (!bad)
      bad = check_new_findings();
    if (!bad)
      bad = add_services();
    return bad ? bad : take_new_images();
  }

  /// Pins the new images of jobs, and inspects those of apps.
  step_result take_new_images() {
    site_objects renewed;
    for (size_t i = 0; i < after_.objects.size(); ++i)
      if (after_.objects[i].fields["image"].text()
          != before_.objects[i].fields["image"].text())
        renewed.push_back(after_.objects[i]);
    auto digests = resolve_job_images(project, inspector, renewed);
    if (!digests)
      return digests.error();
    auto known = project.options.image_volumes;
    auto unknown = project.options.docker_rules && !inspector.is_busy()
                     ? inspect_images(project, inspector, renewed)
                     : std::set<std::string>{};
    if (!unknown || inspector.is_busy()) {
      enter(INSPECTING);
      return await_inspections(
        std::bind_front(&settings_steps::take_new_images, this));
    }
    // Without a new volume, the data in a new VOLUME would end with the
    // container.
    if (!unknown->empty() || known != project.options.image_volumes)
      return fail(errc::conflict,
                  "the new image cannot be inspected, or has "
                  "other VOLUMEs, which need the project's files");
    for (auto& object : wanted_)
      pin_job_image(object, nullptr, *digests);
    return make_plan();
  }

  step_result make_plan() {
    auto plan = project.plan(wanted_);
    auto failed
      = plan ? add_launch_obstacles(project, wanted_, *plan) : plan.error();
    if (should_await_agent())
      return go(std::bind_front(&settings_steps::make_plan, this), agent_pause);
    if (failed)
      return failed;
    add_port_conflicts(project, wanted_, plan->errors);
    project.events.warn(plan->warnings);
    if (auto refused = project.events.check(plan->errors))
      return refused;
    plan_ = std::move(*plan);
    project.show(plan_);
    enter(RELEASING);
    return carry_out(
      plan_,
      [this] {
        return release.apply(plan_, wanted_);
      },
      [this](const status& failure) {
        return failure ? failure : step_result{next_step{outcome_of(plan_)}};
      });
  }

  status decode(const Translation& sent, translation& site) const {
    auto decoded
      = decode_translation(sent, project.group, project.listing.tenant);
    if (!decoded)
      return decoded.error();
    site = std::move(*decoded);
    for (const auto& build : sent.builds())
      std::ranges::move(decode_findings(build.findings()),
                        std::back_inserter(site.findings));
    return {};
  }

  /// Both translations miss the same local files, so only new findings count.
  status check_new_findings() {
    std::set<std::pair<std::string, std::string>> known;
    for (const auto& found : before_.findings)
      known.emplace(found.key, found.reason);
    Event::Findings added;
    for (const auto& found : after_.findings)
      if (found.rank != severity::harmless
          && !known.contains({found.key, found.reason}))
        *added.add_findings() = encode_finding(found);
    if (!added.findings().empty())
      *project.events.add().mutable_findings() = added;
    return std::ranges::any_of(added.findings(), &Finding::needs_decision)
             ? fail(errc::invalid_argument, "the files refuse that value")
             : status{};
  }

  status add_service(const site_object& from, const site_object& to,
                     bool is_rotated) {
    const auto* present = project.find(to.kind, to.id);
    auto object = to;
    object.fields = to.kind == "job"     ? jobs_[to.id]
                    : present != nullptr ? present->fields
                                         : json_value{};
    if (object.fields.is_null())
      return fail(errc::conflict, to.name() + " has been removed");
    auto unchanged = to_json(object.fields);
    if (auto bad = apply_difference(from, to, object.fields))
      return bad;
    if (is_rotated) {
      json_value labels = object.fields["labels"].members();
      auto count = leading_number<uint32_t>(labels[renewals_label].text());
      object.fields.set("labels",
                        labels.set(renewals_label, std::to_string(count + 1)));
    }
    if (to.kind == "app" && to_json(object.fields) == unchanged)
      return {};
    // The scheduler would take a scale by hand for that of the files.
    if (to.fields["instances"].is_null())
      object.fields.take("instances");
    wanted_.push_back(std::move(object));
    return {};
  }

  status add_services() {
    auto rotated = apps_with_rotated_secrets(project);
    if (!rotated)
      return rotated.error();
    auto is_same_object = [](const site_object& from, const site_object& to) {
      return from.name() == to.name()
             && (to.kind == "app" || to.kind == "job"
                 || to_json(from.fields) == to_json(to.fields));
    };
    if (!std::ranges::equal(before_.objects, after_.objects, is_same_object))
      return fail(errc::conflict, "that adds or removes a part of the project, "
                                  "which needs its files");
    for (size_t i = 0; i < after_.objects.size(); ++i)
      if (const auto& to = after_.objects[i];
          to.kind == "app" || to.kind == "job")
        if (auto bad
            = add_service(before_.objects[i], to, rotated->contains(to.id)))
          return bad;
    return project_secrets{project, release}.name_in(wanted_, {});
  }

  /// The latest release's, by id.
  json_value jobs_;
  translation before_;
  translation after_;
  /// The apps that change, and all jobs.
  site_objects wanted_;
  site_plan plan_;
};

} // namespace

std::unique_ptr<procedure> make_settings_steps(site_access cluster,
                                               std::string id,
                                               ProjectRequest request) {
  return std::make_unique<settings_steps>(std::move(cluster), std::move(id),
                                          std::move(request));
}

} // namespace agora::compose
