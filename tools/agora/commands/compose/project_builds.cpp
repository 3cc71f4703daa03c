// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/project_builds.hpp"

#include "actors/projects/compose/model/dockerfile.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/commands/compose/cluster_builder.hpp"
#include "tools/agora/commands/compose/image_builder.hpp"
#include "tools/agora/commands/compose/project_rules.hpp"
#include "tools/agora/commands/compose/release_client.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

/// On an app: the SERVICE=NAME of each --domain, with spaces between them.
constexpr const char* domains_label = "compose.domains";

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
                                    const image_request& request) {
  const auto* app = project.find("app", "/" + request.name);
  return app != nullptr ? app : project.find("job", "/" + request.name);
}

site_object& wanted_service(translation& site, const image_request& request) {
  return *std::ranges::find_if(site.objects, [&](const site_object& object) {
    return (object.kind == "app" || object.kind == "job")
           && object.id == "/" + request.name;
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

status check_registry(const std::string& registry) {
  // buildah would take any other first part for an account at Docker Hub.
  auto host = registry.substr(0, registry.find('/'));
  auto is_host
    = host == "localhost" || host.find_first_of(".:") != std::string::npos;
  return is_host && !host.ends_with(':') && !registry.ends_with('/')
           ? status{}
           : fail(errc::invalid_config,
                  "--registry: write it as in an image's name, such as "
                  "registry.example/team or localhost:5000");
}

status about_build(const image_request& request, const status& why) {
  // The exit status of errc::not_found would mean the project.
  return fail(code_of(why) == errc::not_found ? errc::io_failed : code_of(why),
              request.service + ": " + text_of(why) + "; nothing was changed");
}

/// The first built service with a registry login, if there is one.
site_object service_for_builder(const translation& site) {
  std::optional<site_object> found;
  for (const auto& one : site.objects)
    if ((one.kind == "app" || one.kind == "job")
        && std::ranges::count(site.builds, one.id.substr(1),
                              &image_request::name)
             > 0
        && (!found
            || found->fields["container"]["docker"]["pullConfig"].is_null()))
      found = one;
  return found.value_or(site_object{"job", {}, json_object{}});
}

} // namespace

/// A service without `build` may name the image that another one builds.
void project_builds::use_image(const image_request& request,
                               const std::string& image) {
  for (const auto& one : site.objects)
    if (!request.image.empty()
        && with_default_tag(one.fields["image"].text())
             == with_default_tag(request.image)
        && std::ranges::count(site.builds, one.id.substr(1),
                              &image_request::name)
             == 0)
      images[one.id] = image;
  images["/" + request.name] = image;
}

status project_builds::take_released_images() {
  const auto& other = flags.release.images_from;
  if (flags.build || !flags.registry.empty() || project.settings.pull)
    return fail(errc::invalid_config,
                "--images-from takes none of --build, --registry and --pull");
  auto api = project.cluster.scheduler(project.listing.tenant);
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
std::set<std::string> project_builds::names_to_build() const {
  std::set<std::string> names;
  site_objects undecided;
  for (const auto& request : site.builds) {
    if (request.image.empty())
      continue;
    auto known = source_of_image(
      request.image,
      source.project["services"][request.service]["pull_policy"].text(),
      deployed_service(project, request));
    if (flags.build || !flags.registry.empty() || known == image_source::build)
      names.insert(with_default_tag(request.image));
    else if (known == image_source::unknown)
      undecided.push_back(wanted_service(site, request));
  }
  std::erase_if(undecided, [&](const site_object& service) {
    return names.contains(with_default_tag(service.fields["image"].text()));
  });
  if (!project.settings.dry_run && !site.needs_decision())
    for (const auto& image : missing_images(project, undecided))
      names.insert(with_default_tag(image));
  return names;
}

void project_builds::choose_images() {
  const auto names = names_to_build();
  for (const auto& request : site.builds) {
    if (!request.image.empty()
        && !names.contains(with_default_tag(request.image)))
      continue;
    auto image = (flags.registry.empty() ? std::string{built_image_prefix}
                                         : flags.registry + "/")
                 + request.name;
    if (const auto* old = deployed_service(project, request))
      if (const auto& last = old->fields["container"]["docker"]["image"];
          last.text().starts_with(image + "@"))
        image = last.text();
    use_image(request, image);
  }
}

status project_builds::assume() {
  if (!flags.release.images_from.empty()) {
    site.builds.clear();
    return images.empty() ? take_released_images() : status{};
  }
  if (!flags.registry.empty() && flags.build_mem > 0)
    return fail(errc::invalid_config,
                "--build-mem is for builds in the cluster, not for --registry");
  if (auto bad
      = flags.registry.empty() ? status{} : check_registry(flags.registry))
    return bad;
  if (project.options.awaits_image_volumes)
    choose_images();
  std::erase_if(site.builds, [&](const image_request& request) {
    if (images.contains("/" + request.name))
      return false;
    model_path path{"services", request.service, "build"};
    site.findings.push_back({source.place_of(path), join_words(path, "."),
                             "nothing is built if its image exists",
                             "give --build"});
    return true;
  });
  for (const auto& request : site.builds)
    if (!request.image.empty()) {
      auto& fields = wanted_service(site, request).fields;
      json_value labels = fields["labels"].members();
      fields.set("labels",
                 labels.set(built_as_label, with_default_tag(request.image)));
    }
  return {};
}

status project_builds::build_for_registry() {
  for (const auto& request : site.builds) {
    auto image = build_image(source, request, flags.registry);
    if (!image)
      return about_build(request, image.error());
    use_image(request, *image);
  }
  return project.load();
}

status project_builds::build() {
  if (site.builds.empty())
    return {};
  if (!flags.registry.empty())
    return build_for_registry();
  // All are read first, so that none is uploaded if another is refused.
  std::vector<build_context> contexts;
  for (const auto& request : site.builds) {
    auto context = read_build_context(source, request, project.settings.pull);
    if (!context)
      return about_build(request, context.error());
    context->constraints = wanted_service(site, request).fields["constraints"];
    contexts.push_back(std::move(*context));
  }
  std::optional<cluster_builder> builder{std::in_place, project,
                                         flags.build_mem,
                                         service_for_builder(site), contexts};
  for (size_t i = 0; i < contexts.size(); ++i) {
    auto image = builder->image_for(contexts[i]);
    if (!image)
      return about_build(site.builds[i], image.error());
    use_image(site.builds[i], *image);
  }
  auto has_built = builder->has_built();
  for (size_t i = 0; has_built && i + 1 < contexts.size(); ++i)
    if (auto gone = builder->renew(contexts[i]))
      return about_build(site.builds[i], gone);
  builder.reset();
  // A build may take long enough for the cluster to change.
  return has_built ? project.load() : status{};
}

status apply_domains(model& source, const deployed_project& project,
                     std::vector<std::string> flags) {
  auto keeps = flags.empty();
  for (const auto& one : project.present) {
    if (!keeps || !project.owns(one))
      continue;
    for (auto& flag : split_words(one.fields["labels"][domains_label].text())) {
      auto name = flag.substr(0, flag.find('='));
      if (!source.project["services"][name].is_null())
        flags.push_back(std::move(flag));
      else if (std::ranges::count(source.inactive_services, name) == 0)
        return fail(errc::conflict, "the service " + name
                                      + " is gone, and has the domain "
                                      + flag.substr(name.size() + 1)
                                      + "; give that to another one with "
                                        "--domain, or give --domain none");
    }
  }
  std::erase(flags, "none");
  for (const auto& flag : flags) {
    // Only a secure cluster has certificates.
    auto name = add_domain(source, flag, uses_tls());
    if (!name)
      return name.error();
    auto services = source.project["services"];
    auto service = services[*name];
    json_value labels = service["labels"].members();
    auto noted = split_words(labels[domains_label].text());
    noted.push_back(*name + "=" + flag.substr(flag.find('=') + 1));
    service.set("labels", labels.set(domains_label, join_words(noted)));
    source.project.set("services", services.set(*name, service));
  }
  return {};
}

} // namespace agora::compose
