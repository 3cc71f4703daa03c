// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/drafts.hpp"
#include "actors/projects/compose/translation/secret_variables.hpp"
#include "actors/projects/compose/translation/settings_planner.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/sent_files.hpp"
#include "tools/agora/commands/compose/bind_sender.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/config_command.hpp"
#include "tools/agora/commands/compose/job_images.hpp"
#include "tools/agora/commands/compose/project_builds.hpp"
#include "tools/agora/commands/compose/project_release.hpp"
#include "tools/agora/commands/compose/project_rules.hpp"
#include "tools/agora/commands/compose/project_secrets.hpp"
#include "tools/agora/commands/compose/project_source.hpp"
#include "tools/agora/commands/compose/shim_job.hpp"
#include "tools/agora/commands/compose/up_checks.hpp"
#include "tools/agora/commands/site/site_commands.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"

#include <algorithm>
#include <cstdio>

namespace agora::compose {

namespace {

/// Users must not be sent to plain HTTP if the host has a certificate.
std::string address_of(const json_value& published, const std::string& host) {
  for (const auto& url : published["urls"].items())
    if ((url.text() + ":").starts_with("https://" + host + ":")
        || url.text().starts_with("https://" + host + "/"))
      return url.text();
  return host + ":" + to_json(published["port"])
         + (published["protocol"].is_null() ? "" : "/udp");
}

/// One `agora up`.
struct project_starter {
  const model& source;
  const project_flags& flags;
  deployed_project& project;
  project_release& release;
  project_secrets secrets{project, release,
                          flags.upload.empty() ? source.directory : "",
                          flags.project.overrides};
  translation site = {};
  /// What the last plan was made of.
  site_objects planned = {};
  /// The kinds and ids of its objects.
  std::set<std::pair<std::string, std::string>> defined = {};
  /// The keys and reasons of the findings that have been printed.
  std::set<std::string> reported = {};
  /// The apps whose images' VOLUMEs are not known.
  std::set<std::string> uninspected = {};
  sent_binds uploaded = {};
  /// By the id of an app or a job: what replaces its `image`.
  std::map<std::string, std::string> images = {};
  image_digests job_digests = {};
  /// The services that must start anew, although their definitions are the
  /// same.
  std::set<std::string> outdated = {};

  bool defines(const std::string& kind, const std::string& id) const {
    return defined.contains({kind, id});
  }

  project_builds builds() {
    return {source, flags, project, site, images};
  }

  /// Puts the built images into the definitions.
  void name_images() {
    for (auto& one : site.objects)
      if ((one.kind == "app" || one.kind == "job") && images.contains(one.id))
        one.fields.set("image", images.at(one.id));
  }

  /// Fills in `site`, and prints its new findings.
  status read_site() {
    site = translate(source, project.options);
    defined.clear();
    for (const auto& one : site.objects)
      defined.emplace(one.kind, one.id);
    if (auto bad = builds().assume())
      return bad;
    use_secret_variables(source, site);
    auto shown = site.findings;
    std::erase_if(shown, [&](const finding& one) {
      return (one.rank == severity::harmless && !project.settings.dry_run)
             || !reported.insert(one.key + one.reason).second;
    });
    std::fputs(findings_text(std::move(shown)).c_str(), stderr);
    if (site.needs_decision())
      return fail(errc::invalid_argument, "nothing was changed");
    if (auto bad = secrets.name_in(site.objects, site.secrets))
      return bad;
    auto bad = check_sync_flags(site, flags);
    return bad ? bad : size_new_binds(site, project.options);
  }

  void mark_image(const site_object& service, const site_object* old,
                  json_value& labels) const {
    const auto& known = project.options.image_volumes;
    if (!known.contains(service.id))
      return;
    labels.set(image_volumes_label,
               to_json(to_json_array(known.at(service.id))));
    const auto& image = images.contains(service.id)
                          ? images.at(service.id)
                          : service.fields["image"].text();
    // It stays as long as the image does, since its removal would be a restart.
    if (uninspected.contains(service.id)
        || (old != nullptr
            && old->fields["labels"][unknown_image_label].text() == image))
      labels.set(unknown_image_label, image);
  }

  void mark(site_object& service) const {
    json_value labels = service.fields["labels"].members();
    labels.set(project_label, project.name);
    std::vector<std::string> volumes;
    for (const auto& id : mounted_volumes(service))
      if (defines("volume", id))
        volumes.push_back(id);
    if (!volumes.empty())
      labels.set(volumes_label, join_words(volumes));
    const auto* old = project.find(service.kind, service.id);
    for (const auto& id : volumes)
      if (auto key = sent_files::sent_label + id; uploaded.times.contains(id))
        labels.set(key, uploaded.times.at(id));
      else if (old != nullptr && !old->fields["labels"][key].is_null())
        labels.set(key, old->fields["labels"][key]);
    if (project.options.docker_rules)
      mark_image(service, old, labels);
    if (old != nullptr)
      if (auto count = leading_number<uint32_t>(
                         old->fields["labels"][renewals_label].text())
                       + outdated.count(service.id);
          count > 0)
        labels.set(renewals_label, std::to_string(count));
    service.fields.set("labels", std::move(labels));
    if (old != nullptr)
      keep_unsent_copies(uploaded, *old, service);
    if (images.contains(service.id))
      service.fields.set("image", images.at(service.id));
    else
      pin_job_image(service, old, job_digests);
  }

  /// Whether a new app mounts a volume of `orphan`, as after a rename. Two
  /// servers would then write one database's files.
  bool has_successor(const site_object& orphan) const {
    auto volumes = mounted_volumes(orphan);
    for (const auto& one : site.objects)
      if (one.kind == "app" && project.find("app", one.id) == nullptr)
        for (const auto& id : mounted_volumes(one))
          if (volumes.contains(id))
            return true;
    return false;
  }

  /// Adds the deletions, and reports the orphans that stay.
  void add_removals(site_objects& wanted, std::vector<std::string>& errors,
                    std::vector<std::string>& warnings) const {
    translator::project_draft names{source, project.options};
    names.out.group = site.group;
    std::set<std::string> inactive;
    for (const auto& name : source.inactive_services)
      inactive.insert(names.id_of_service(name));
    for (const auto& one : project.present) {
      if (!project.owns(one) || defines(one.kind, one.id)
          || inactive.contains(one.id) || shim_job::is_leftover(project, one))
        continue;
      if (flags.remove_orphans || defines("app", one.id)
          || defines("job", one.id))
        wanted.push_back({one.kind, one.id, {}, one.tenant});
      else if (one.kind == "app" && has_successor(one))
        errors.push_back(
          one.message("the files no longer have it, and a new service mounts "
                      "its volume; --remove-orphans stops it first"));
      else
        warnings.push_back(one.message(
          "the files no longer have it; --remove-orphans removes it"));
    }
  }

  result<site_plan> make_plan() {
    auto wanted = site.objects;
    std::vector<std::string> errors;
    for (auto& one : wanted) {
      if (one.kind == "app" || one.kind == "job")
        mark(one);
      for (const auto* old :
           {project.find(one.kind, one.id),
            one.kind == "app" ? project.find("pod", one.id) : nullptr})
        if (old != nullptr && !project.owns(*old))
          errors.push_back(
            one.message("it exists, and is not of the project " + project.name
                        + "; remove it, or choose another name with -p"));
    }
    std::vector<std::string> warnings;
    add_removals(wanted, errors, warnings);
    if (!project.is_forced)
      add_bind_changes(project, site, errors);
    add_port_conflicts(project, wanted, errors);
    if (auto bad = check_no_errors(errors))
      return bad;
    for (const auto& secret : site.secrets)
      project.facts.secrets.emplace(project.role(), secret.name);
    planned = std::move(wanted);
    auto plan = project.plan(planned);
    if (plan)
      plan->warnings.insert(plan->warnings.end(), warnings.begin(),
                            warnings.end());
    return plan;
  }

  /// Builds, sends the secrets, and brings a checked plan up to date with both.
  status prepare(site_plan& plan) {
    if (!project.settings.dry_run) {
      if (auto failed = builds().build())
        return failed;
      if (auto failed = secrets.send())
        return failed;
    }
    auto rotated = apps_with_rotated_secrets(project);
    if (!rotated)
      return rotated.error();
    outdated.merge(*rotated);
    auto known = project.options.image_volumes;
    if (project.options.docker_rules)
      outdated.merge(stopped_apps(project));
    if (!project.settings.dry_run) {
      name_images();
      auto digests = resolve_job_images(project, site.objects);
      if (!digests)
        return digests.error();
      job_digests = std::move(*digests);
      if (project.options.docker_rules)
        uninspected = inspect_images(project, site.objects);
    }
    project.options.awaits_image_volumes = false;
    if (known == project.options.image_volumes && uninspected.empty())
      return outdated.empty() && site.builds.empty() && job_digests.empty()
               ? status{}
               : renew(plan);
    if (auto failed = read_site())
      return failed;
    auto refused = check_volumes_stay(project, site.objects);
    return refused ? refused : renew(plan);
  }

  /// The volumes get their files before any service starts on them.
  status fill_volumes(site_plan& plan) {
    if (site.uploads.empty() || project.settings.dry_run)
      return {};
    for (const auto& edit : plan.of_masters)
      if (auto failed
          = change_named_volume(project.cluster.masters, edit.requests[0]))
        return fail(code_of(failed), edit.object.message(text_of(failed)));
    name_images();
    auto sent_to = send_binds(project, site, flags);
    if (!sent_to)
      return fail(code_of(sent_to.error()),
                  text_of(sent_to.error())
                    + "; services restart only once all binds are sent");
    uploaded = std::move(*sent_to);
    auto failed = uploaded.times.empty() && uploaded.held_back.empty()
                    ? status{}
                    : renew(plan);
    plan.of_masters.clear();
    return failed;
  }

  status renew(site_plan& plan) {
    auto renewed = make_plan();
    if (!renewed)
      return renewed.error();
    plan = std::move(*renewed);
    return check_no_errors(plan.errors);
  }

  status print_outcome(const site_plan& plan) const {
    const auto& app = project.settings;
    auto ports = site.needs_balancer && !app.dry_run
                   ? published_ports(project, site.objects)
                   : json_array{};
    if (project.cluster.tool.json())
      return write_json(json_object{{"group", site.group},
                                    {"changes", plan.changes},
                                    {"unchanged", plan.unchanged},
                                    {"findings", findings_json(site.findings)},
                                    {"release", release.number()},
                                    {"secrets", secrets.changed_names()},
                                    {"ports", ports}});
    if (app.dry_run)
      return write_output(
        std::string{site.builds.empty()
                      ? ""
                      : "a dry run sees no change in the sources of an image\n"}
        + (site.uploads.empty()
             ? ""
             : "a dry run does not compare binds with their volumes\n")
        + (app.pull ? "a dry run does not see which jobs get a new image\n"
                    : ""));
    auto text
      = site.group
        + (app.wait ? " is up\n"
                    : " is applied; --wait follows it until it is up\n");
    if (release.number() != 0)
      text += "this is release " + std::to_string(release.number()) + "\n";
    for (const auto& one : ports) {
      std::vector<std::string> addresses;
      for (const auto& host : one["hosts"].items())
        addresses.push_back(address_of(one, host.text()));
      text += printable(one["id"].text()
                        + (app.wait ? " answers at " : " is published at ")
                        + join_words(addresses, ", "))
              + "\n";
    }
    return write_output(text);
  }

  status run() {
    if (auto failed = choose_rules(project, flags.docker_rules))
      return failed;
    project.options.awaits_image_volumes = true;
    if (auto failed = read_site())
      return failed;
    auto plan = make_plan();
    if (auto failed = plan ? add_launch_obstacles(project, site.objects, *plan)
                           : plan.error())
      return failed;
    print_site_messages("warning: ", plan->warnings);
    if (auto bad = check_no_errors(plan->errors))
      return bad;
    if (auto failed = prepare(*plan))
      return failed;
    if (auto failed = fill_volumes(*plan))
      return failed;
    auto failed = project.cluster.tool.json()
                    ? status{}
                    : write_output(secrets.changes_text());
    if (!failed)
      failed = project.show(*plan);
    if (!failed && !project.settings.dry_run)
      failed = release.apply(*plan, planned);
    return failed ? failed : print_outcome(*plan);
  }
};

} // namespace

status bring_up(const tool_settings& tool, const app_settings& app,
                const project_flags& flags) {
  auto source = read_source(tool, app, flags);
  if (!source)
    return source.error();
  if (source->project["services"].members().empty())
    return fail(errc::invalid_argument,
                "the project has no active service; see --profile");
  if (auto refused = check_stored_variables(*source, flags))
    return refused;
  warn_of_unused_variables(*source);
  // The settings of an uploaded repository could make git run anything.
  release_origin origin{flags.upload.empty() ? source->directory : "",
                        source_to_keep(*source)};
  constexpr int attempts_limit = 5;
  for (int attempts = 1;; ++attempts) {
    deployed_project project{tool, app, source->project["name"].text()};
    origin.yields = attempts > 1 && !app.force;
    project_release release{project, flags.release, origin};
    auto failed = release.load();
    if (!failed)
      failed = project.load();
    auto completed = *source;
    if (!failed)
      failed = apply_domains(completed, project, flags.domains);
    if (!failed)
      failed = project_starter{completed, flags, project, release}.run();
    if (!release.was_overtaken() || attempts == attempts_limit)
      return failed;
    std::fputs("another release has begun meanwhile; planning again\n", stderr);
  }
}

} // namespace agora::compose
