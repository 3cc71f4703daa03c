// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/job_images.hpp"

#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/projects/planner/project_rules.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/validation/container_options.hpp"

namespace agora::compose {

namespace {

/// Empty for null.
std::string deployed_image_of(const site_object* job) {
  return job != nullptr ? job->fields["container"]["docker"]["image"].text()
                        : "";
}

bool has_pinnable_tag(const site_object& job) {
  const auto& image = job.fields["image"].text();
  const auto& docker = job.fields["container"]["docker"];
  return job.kind == "job" && has_registry_tag(image) && !is_built_image(image)
         && service::flag_in(docker["forcePullImage"]) != true;
}

/// Whether a job stays on its image unless the tag is pulled anew.
bool keeps_its_image(const site_object& job, const site_object* deployed) {
  const auto& tag = job.fields["image"].text();
  auto image = deployed_image_of(deployed);
  // A digest is a new definition, which would repeat a migration that was
  // deployed without one.
  return image.starts_with(tag + "@")
         || (image == tag && deployed->fields["once"].is_true());
}

/// By tag. A new job must not run other code than the apps beside it.
image_digests running_digests(const deployed_project& project) {
  image_digests digests;
  for (const auto& app : health_of_apps(project))
    for (const auto& [tag, digest] : app["imageDigests"].members())
      digests.emplace(tag, digest.text());
  for (const auto& job : project.present) {
    auto image = deployed_image_of(&job);
    if (auto at = image.find('@');
        at != std::string::npos && job.kind == "job" && project.owns(job))
      digests.emplace(image.substr(0, at), image.substr(at + 1));
  }
  return digests;
}

result<std::string> digest_in(const result<json_value>& run) {
  if (!run)
    return run.error();
  for (const auto& attempt : (*run)["attempts"].items())
    if (!attempt["imageDigest"].is_null())
      return attempt["imageDigest"].text();
  return fail(errc::not_found, "no agent has reported its digest");
}

} // namespace

void pin_job_image(site_object& job, const site_object* deployed,
                   const image_digests& resolved) {
  if (!has_pinnable_tag(job))
    return;
  if (resolved.contains(job.id))
    job.fields.set("image",
                   job.fields["image"].text() + "@" + resolved.at(job.id));
  else if (keeps_its_image(job, deployed))
    job.fields.set("image", deployed_image_of(deployed));
}

result<image_digests> resolve_job_images(deployed_project& project,
                                         image_inspector& inspector,
                                         const site_objects& wanted) {
  auto pulls = project.request.pull();
  std::map<std::string, std::vector<const site_object*>> jobs_by_tag;
  for (const auto& job : wanted)
    if (has_pinnable_tag(job)
        && (pulls || !keeps_its_image(job, project.find("job", job.id))))
      jobs_by_tag[job.fields["image"].text()].push_back(&job);
  auto running
    = pulls || jobs_by_tag.empty() ? image_digests{} : running_digests(project);
  for (const auto& [tag, jobs] : jobs_by_tag)
    if (!running.contains(tag))
      inspector.inspect(*jobs[0], true);
  image_digests resolved;
  if (inspector.is_busy())
    return resolved;
  for (const auto& [tag, jobs] : jobs_by_tag) {
    auto digest = running.contains(tag)
                    ? running.at(tag)
                    : digest_in(*inspector.inspect(*jobs[0], true).run);
    if (digest) {
      for (const auto* job : jobs)
        resolved[job->id] = *digest;
      continue;
    }
    auto text
      = "the digest of " + tag + " is not known: " + text_of(digest.error());
    if (pulls)
      return fail(errc::launch_failed, text + "; nothing was released");
    project.events.warn({text});
  }
  return resolved;
}

} // namespace agora::compose
