// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/image_choice.hpp"

#include "actors/projects/compose/translation/translation_codec.hpp"
#include "actors/projects/planner/project_rules.hpp"
#include "actors/projects/planner/release_client.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/built_images.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

/// On a built service: the `image` for which its build stands. Docker tags its
/// build with that name, and runs it until the file names another.
constexpr const char* built_as_label = "compose.builtAs";

/// "shop:latest" for "shop".
std::string with_default_tag(const std::string& image) {
  return image.empty()
             || image.find(':', image.rfind('/') + 1) != std::string::npos
           ? image
           : image + ":latest";
}

const site_object* deployed_service(const deployed_project& project,
                                    const image_build& build) {
  const auto* app = project.find("app", "/" + build.name());
  return app != nullptr ? app : project.find("job", "/" + build.name());
}

site_object& wanted_service(translation& site, const image_build& build) {
  return *std::ranges::find_if(site.objects, [&](const site_object& object) {
    return (object.kind == "app" || object.kind == "job")
           && object.id == "/" + build.name();
  });
}

/// What is known of the `image` of a service that has `build` too.
enum class image_source : uint8_t { build, registry, unknown };

/// @param old The service as it is deployed, or null.
image_source source_of_image(const std::string& image,
                             const std::string& pull_policy,
                             const site_object* old) {
  if (pull_policy == "build" || pull_policy == "never")
    return image_source::build;
  if (old == nullptr)
    return image_source::unknown;
  const auto& labels = old->fields["labels"];
  const auto& last = old->fields["container"]["docker"]["image"].text();
  if (labels[built_as_label].text() == with_default_tag(image))
    return pull_policy == "always" ? image_source::unknown
                                   : image_source::build;
  // A job's image is followed by its digest.
  return (last + "@").starts_with(image + "@")
             && labels[unknown_image_label].is_null()
           ? image_source::registry
           : image_source::unknown;
}

} // namespace

/// A service without `build` may name the image that another one builds.
void image_choice::use_image(const image_build& build,
                             const std::string& image) {
  std::set<std::string> built;
  for (const auto& other : builds)
    built.insert("/" + other.name());
  for (const auto& object : site.objects)
    if (!build.image().empty() && !built.contains(object.id)
        && with_default_tag(object.fields["image"].text())
             == with_default_tag(build.image()))
      images[object.id] = image;
  images["/" + build.name()] = image;
}

status image_choice::take_released_images() {
  const auto& other = project.request.images_from();
  const auto& api = project.scheduler;
  auto theirs = release_client{api, group_of(other)}.images();
  if (!theirs)
    return fail(code_of(theirs.error()),
                "--images-from " + other + ": " + text_of(theirs.error()));
  auto own = release_client{api, project.group}.images();
  for (const auto& one : site.objects) {
    if (one.kind != "app" && one.kind != "job")
      continue;
    auto name = one.id.substr(project.group.size() + 1);
    if (!theirs->contains(name))
      return fail(errc::conflict,
                  ("--images-from: the last release of " + other)
                    .append(" has no service ")
                    .append(name));
    // Another spelling of the same image would restart a database.
    const auto* old = project.find(one.kind, one.id);
    const auto& before = old != nullptr && !old->fields["container"].is_null()
                           ? old->fields["container"]["docker"]["image"].text()
                           : std::string{};
    images[one.id] = own && (*own)[name] == theirs->at(name)
                         && before == one.fields["image"].text()
                       ? before
                       : theirs->at(name);
  }
  return {};
}

/// Which of the `image`s beside a `build` name its result, with their tags. As
/// in Docker, a registry is asked only about a name that is new.
std::optional<std::set<std::string>>
image_choice::names_to_build(image_inspector& inspector) const {
  const auto& asked = project.request;
  std::set<std::string> names;
  site_objects undecided;
  for (const auto& build : builds) {
    if (build.image().empty())
      continue;
    auto known = source_of_image(build.image(), build.pull_policy(),
                                 deployed_service(project, build));
    if (asked.build() || !asked.registry().empty()
        || known == image_source::build)
      names.insert(with_default_tag(build.image()));
    else if (known == image_source::unknown)
      undecided.push_back(wanted_service(site, build));
  }
  std::erase_if(undecided, [&](const site_object& service) {
    return names.contains(with_default_tag(service.fields["image"].text()));
  });
  if (asked.dry_run() || site.needs_decision())
    return names;
  auto missing = missing_images(project, inspector, undecided);
  if (!missing)
    return std::nullopt;
  for (const auto& image : *missing)
    names.insert(with_default_tag(image));
  return names;
}

status image_choice::choose(image_inspector& inspector) {
  if (!project.request.images_from().empty())
    return take_released_images();
  const auto names = names_to_build(inspector);
  if (!names)
    return {};
  const auto& registry = project.request.registry();
  for (const auto& build : builds) {
    if (!build.image().empty()
        && !names->contains(with_default_tag(build.image())))
      continue;
    auto image
      = (registry.empty() ? std::string{built_image_prefix} : registry + "/")
        + build.name();
    if (const auto* old = deployed_service(project, build))
      if (const auto& last = old->fields["container"]["docker"]["image"];
          last.text().starts_with(image + "@"))
        image = last.text();
    use_image(build, image);
  }
  return {};
}

void image_choice::apply() {
  if (!project.request.images_from().empty())
    builds.clear();
  std::erase_if(builds, [&](const image_build& build) {
    if (images.contains("/" + build.name()))
      return false;
    site.findings.push_back(
      {build.place(), "services." + build.service() + ".build",
       "nothing is built if its image exists", "give --build"});
    return true;
  });
  for (const auto& build : builds) {
    std::ranges::move(decode_findings(build.findings()),
                      std::back_inserter(site.findings));
    if (build.image().empty())
      continue;
    auto& fields = wanted_service(site, build).fields;
    json_value labels = fields["labels"].members();
    fields.set("labels",
               labels.set(built_as_label, with_default_tag(build.image())));
  }
}

void image_choice::name_images() {
  for (auto& object : site.objects)
    if ((object.kind == "app" || object.kind == "job")
        && images.contains(object.id))
      object.fields.set("image", images.at(object.id));
}

Question::Build image_choice::question() const {
  Question::Build asked;
  const site_object* login = nullptr;
  for (const auto& build : builds) {
    const auto& service = wanted_service(site, build);
    auto& image = *asked.add_images();
    image.set_name(build.name());
    image.set_constraints(to_json(service.fields["constraints"]));
    if (login == nullptr
        || login->fields["container"]["docker"]["pullConfig"].is_null())
      login = &service;
  }
  if (login != nullptr)
    *asked.mutable_login() = encode_object(*login);
  return asked;
}

status image_choice::take(const Answer& built) {
  for (const auto& build : builds) {
    auto image = built.images().find(build.name());
    if (image == built.images().end())
      return fail(errc::malformed_message, build.name() + " was not built");
    use_image(build, image->second);
  }
  return {};
}

} // namespace agora::compose
