// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/settings_release.hpp"

#include "actors/projects/compose/translation/secret_variables.hpp"
#include "actors/projects/compose/translation/settings_planner.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/commands/compose/job_images.hpp"
#include "tools/agora/commands/compose/project_rules.hpp"
#include "tools/agora/commands/compose/project_secrets.hpp"
#include "tools/agora/commands/compose/project_source.hpp"
#include "tools/agora/commands/compose/up_checks.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

#include <algorithm>
#include <cstdio>

namespace agora::compose {

namespace {

/// One release of changed settings.
struct settings_starter {
  deployed_project& project;
  project_release& release;
  /// The latest release's, by id.
  const json_value& jobs;
  translation before = {};
  translation after = {};
  /// The apps that change, and all jobs.
  site_objects wanted = {};

  translation translated(const model& source) const {
    auto site = translate(source, project.options);
    use_secret_variables(source, site);
    return site;
  }

  /// Both translations miss the same local files, so only new findings count.
  status check_new_findings() const {
    auto added = after.findings;
    std::erase_if(added, [&](const finding& found) {
      return found.rank == severity::harmless
             || std::ranges::any_of(before.findings, [&](const finding& old) {
                  return old.key == found.key && old.reason == found.reason;
                });
    });
    std::fputs(findings_text(added).c_str(), stderr);
    return std::ranges::any_of(added, &finding::needs_decision)
             ? fail(errc::invalid_argument, "the files refuse that value")
             : status{};
  }

  /// Pins the new images of jobs, and inspects those of apps.
  status take_new_images() {
    site_objects renewed;
    for (size_t i = 0; i < after.objects.size(); ++i)
      if (after.objects[i].fields["image"].text()
          != before.objects[i].fields["image"].text())
        renewed.push_back(after.objects[i]);
    auto digests = resolve_job_images(project, renewed);
    if (!digests)
      return digests.error();
    for (auto& object : wanted)
      pin_job_image(object, nullptr, *digests);
    // Without a new volume, the data in a new VOLUME would end with the
    // container.
    auto known = project.options.image_volumes;
    if (!project.options.docker_rules
        || (inspect_images(project, renewed).empty()
            && known == project.options.image_volumes))
      return {};
    return fail(errc::conflict,
                "the new image cannot be inspected, or has "
                "other VOLUMEs, which need the project's files");
  }

  status add_service(const site_object& from, const site_object& to,
                     bool is_rotated) {
    const auto* present = project.find(to.kind, to.id);
    auto object = to;
    object.fields = to.kind == "job"     ? jobs[to.id]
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
    wanted.push_back(std::move(object));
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
    if (!std::ranges::equal(before.objects, after.objects, is_same_object))
      return fail(errc::conflict, "that adds or removes a part of the project, "
                                  "which needs its files");
    for (size_t i = 0; i < after.objects.size(); ++i)
      if (const auto& to = after.objects[i];
          to.kind == "app" || to.kind == "job")
        if (auto bad
            = add_service(before.objects[i], to, rotated->contains(to.id)))
          return bad;
    return project_secrets{project, release, "", {}}.name_in(wanted, {});
  }

  result<site_plan> make_plan(const model& old_source, const model& source) {
    auto has_rules = std::ranges::any_of(project.present, [&](const auto& old) {
      return project.owns(old) && !old.fields["dockerRules"].is_null();
    });
    if (auto bad = check_needs_no_files(old_source, source))
      return bad;
    if (auto bad = choose_rules(project, has_rules))
      return bad;
    before = translated(old_source);
    after = translated(source);
    if (auto bad = check_new_findings())
      return bad;
    if (auto bad = add_services())
      return bad;
    if (auto bad = take_new_images())
      return bad;
    auto plan = project.plan(wanted);
    if (auto failed
        = plan ? add_launch_obstacles(project, wanted, *plan) : plan.error())
      return failed;
    add_port_conflicts(project, wanted, plan->errors);
    print_site_messages("warning: ", plan->warnings);
    if (auto bad = check_no_errors(plan->errors))
      return bad;
    return plan;
  }
};

status print_settings_outcome(const deployed_project& project,
                              const site_plan& plan, uint32_t number) {
  if (project.cluster.tool.json())
    return write_json(json_object{{"group", project.group},
                                  {"changes", plan.changes},
                                  {"release", number}});
  return write_output(
    project.group
    + (project.settings.wait
         ? " is up\n"
         : " is applied; --wait follows it until it is up\n")
    + (number == 0 ? "" : "this is release " + std::to_string(number) + "\n"));
}

status not_released(const status& why) {
  return fail(code_of(why),
              text_of(why)
                + ". The settings are stored, and `agora up` releases them");
}

} // namespace

status release_settings(const tool_settings& tool, const app_settings& app,
                        release_client releases, release_flags flags,
                        const std::set<std::string>& named) {
  auto latest = releases.source();
  auto stored = latest ? stored_variables(releases) : latest.error();
  if (!stored)
    return not_released(stored.error());
  const auto& kept = (*latest)["source"];
  if (kept.is_null())
    return not_released(
      fail(errc::conflict, "the latest release has not kept its files"));
  auto renewed = changed_variables(stored_in_source(kept), *stored);
  renewed.insert(named.begin(), named.end());
  auto old_source = read_kept_source(kept, stored_in_source(kept), {});
  auto source = old_source ? read_kept_source(kept, *stored, renewed)
                           : old_source.error();
  if (!source)
    return not_released(source.error());
  // That .env may be a laptop's, and only `up` can tell.
  for (const auto& name : source->uses.of_env_file)
    if (!old_source->uses.of_env_file.contains(name))
      return not_released(
        fail(errc::conflict, name + " would get its value from .env"));
  print_site_messages("warning: ", source->warnings);
  warn_of_unused_variables(*source);
  flags.commit = (*latest)["commit"].text();
  if (flags.message.empty())
    flags.message
      = "settings: " + join_words({renewed.begin(), renewed.end()}, ", ");
  deployed_project project{tool, app, kept["name"].text()};
  const release_origin origin{.source = source_to_keep(*source),
                              .reuses_source = true};
  project_release release{project, flags, origin};
  auto failed = release.load();
  if (!failed && release.latest_number() != (*latest)["release"].number())
    failed = fail(errc::conflict, "another release has begun meanwhile");
  if (!failed)
    failed = project.load();
  settings_starter starter{project, release, (*latest)["jobs"]};
  auto plan = failed ? failed : starter.make_plan(*old_source, *source);
  if (!plan)
    return not_released(plan.error());
  failed = project.show(*plan);
  if (!failed)
    failed = release.apply(*plan, starter.wanted);
  return failed ? failed
                : print_settings_outcome(project, *plan, release.number());
}

void warn_of_unreleased_variables(release_client releases) {
  auto latest = releases.source();
  auto stored = latest ? stored_variables(releases) : latest.error();
  if (!stored || (*latest)["source"].is_null())
    return;
  auto names
    = changed_variables(stored_in_source((*latest)["source"]), *stored);
  if (!names.empty())
    print_site_messages(
      "warning: ", {"the next release takes the stored "
                    + join_words({names.begin(), names.end()}, ", ")
                    + " again; `agora project set` or `unset` changes that"});
}

} // namespace agora::compose
