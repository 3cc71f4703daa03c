// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/up_planner.hpp"

#include "actors/projects/compose/translation/translation_codec.hpp"
#include "actors/projects/planner/project_rules.hpp"
#include "actors/projects/planner/up_checks.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/sent_files.hpp"

namespace agora::compose {

status up_planner::take(const Translation& sent) {
  auto decoded
    = decode_translation(sent, project.group, project.listing.tenant);
  if (!decoded)
    return decoded.error();
  site = std::move(*decoded);
  choice.builds.assign(sent.builds().begin(), sent.builds().end());
  inactive_ = {sent.inactive().begin(), sent.inactive().end()};
  defined_.clear();
  for (const auto& object : site.objects)
    defined_.emplace(object.kind, object.id);
  for (const auto& service : site.operated)
    project.expect_secret(service.id.substr(1) + "/password");
  return {};
}

status up_planner::complete() {
  choice.apply();
  Event::Findings shown;
  for (const auto& found : site.findings)
    if ((found.rank != severity::harmless || project.request.dry_run())
        && reported_.insert(found.key + found.reason).second)
      *shown.add_findings() = encode_finding(found);
  if (!shown.findings().empty())
    *project.events.add().mutable_findings() = std::move(shown);
  if (site.needs_decision())
    return fail(errc::invalid_argument, "nothing was changed");
  return secrets.name_in(site.objects, site.secrets);
}

void up_planner::mark_image(const site_object& service, const site_object* old,
                            json_value& labels) const {
  const auto& known = project.options.image_volumes;
  if (!known.contains(service.id))
    return;
  labels.set(image_volumes_label, to_json(to_json_array(known.at(service.id))));
  const auto& image = choice.images.contains(service.id)
                        ? choice.images.at(service.id)
                        : service.fields["image"].text();
  // It stays as long as the image does, since its removal would be a restart.
  if (uninspected.contains(service.id)
      || (old != nullptr
          && old->fields["labels"][unknown_image_label].text() == image))
    labels.set(unknown_image_label, image);
}

void up_planner::mark(site_object& service) const {
  json_value labels = service.fields["labels"].members();
  labels.set(project_member_label, project.name);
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
    if (auto count
        = leading_number<uint32_t>(old->fields["labels"][renewals_label].text())
          + outdated.count(service.id);
        count > 0)
      labels.set(renewals_label, std::to_string(count));
  service.fields.set("labels", std::move(labels));
  if (old != nullptr)
    keep_unsent_copies(uploaded, *old, service);
  if (choice.images.contains(service.id))
    service.fields.set("image", choice.images.at(service.id));
  else
    pin_job_image(service, old, job_digests);
}

/// Whether a new app mounts a volume of `orphan`, as after a rename. Two
/// servers would then write one database's files.
bool up_planner::has_successor(const site_object& orphan) const {
  auto volumes = mounted_volumes(orphan);
  for (const auto& object : site.objects)
    if (object.kind == "app" && project.find("app", object.id) == nullptr)
      for (const auto& id : mounted_volumes(object))
        if (volumes.contains(id))
          return true;
  return false;
}

/// Adds the deletions, and reports the orphans that stay.
void up_planner::add_removals(site_objects& wanted,
                              std::vector<std::string>& errors,
                              std::vector<std::string>& warnings) const {
  for (const auto& object : project.present) {
    if (!project.owns(object) || defines(object.kind, object.id)
        || inactive_.contains(object.id) || project.is_temporary(object))
      continue;
    if (project.request.remove_orphans() || defines("app", object.id)
        || defines("job", object.id))
      wanted.push_back({object.kind, object.id, {}, object.tenant});
    else if (object.kind == "app" && has_successor(object))
      errors.push_back(
        object.message("the files no longer have it, and a new service mounts "
                       "its volume; --remove-orphans stops it first"));
    else
      warnings.push_back(object.message(
        "the files no longer have it; --remove-orphans removes it"));
  }
}

result<site_plan> up_planner::make_plan() {
  auto wanted = site.objects;
  std::vector<std::string> errors;
  for (auto& object : wanted) {
    if (object.kind == "app" || object.kind == "job")
      mark(object);
    for (const auto* old :
         {project.find(object.kind, object.id),
          object.kind == "app" ? project.find("pod", object.id) : nullptr})
      if (old != nullptr && !project.owns(*old))
        errors.push_back(
          object.message("it exists, and is not of the project " + project.name
                         + "; remove it, or choose another name with -p"));
  }
  std::vector<std::string> warnings;
  add_removals(wanted, errors, warnings);
  if (!project.is_forced)
    add_bind_changes(project, site, errors);
  add_port_conflicts(project, wanted, errors);
  if (auto bad = project.events.check(errors))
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

} // namespace agora::compose
