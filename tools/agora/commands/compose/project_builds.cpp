// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/project_builds.hpp"

#include "actors/projects/compose/translation/translation_codec.hpp"
#include "tools/agora/commands/compose/cluster_builder.hpp"
#include "tools/agora/commands/compose/image_builder.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

status check_registry(const std::string& registry) {
  // Docker would take any other first part for an account at Docker Hub.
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

result<std::vector<built_image>>
build_in_cluster(project_sender& project, const model& source,
                 const std::vector<image_request>& requests,
                 const project_flags& flags, const Question::Build& asked,
                 Answer& built) {
  // All are read first, so that none is built if another has no Dockerfile.
  std::vector<build_context> contexts;
  for (size_t i = 0; i < requests.size(); ++i) {
    auto context
      = read_build_context(source, requests[i], project.settings.pull);
    if (!context)
      return about_build(requests[i], context.error());
    if (auto constraints
        = parse_authored_json(asked.images(static_cast<int>(i)).constraints()))
      context->constraints = std::move(*constraints);
    contexts.push_back(std::move(*context));
  }
  auto login = decode_object(asked.login(), project.jobs.tenant());
  if (!login)
    return login.error();
  cluster_builder builder{project, flags.build_mem, *login};
  std::vector<built_image> images;
  for (size_t i = 0; i < contexts.size(); ++i) {
    auto image = builder.image_for(contexts[i]);
    if (!image)
      return about_build(requests[i], image.error());
    images.push_back(std::move(*image));
  }
  built.set_is_new(builder.has_built());
  if (auto gone = built.is_new() ? builder.renew_images() : status{})
    return gone;
  return images;
}

result<std::vector<built_image>>
build_for_registry(const model& source,
                   const std::vector<image_request>& requests,
                   const std::string& registry, Answer& built) {
  std::vector<built_image> images;
  for (const auto& request : requests) {
    auto image = build_image(source, request, registry);
    if (!image)
      return about_build(request, image.error());
    images.push_back(std::move(*image));
  }
  built.set_is_new(true);
  return images;
}

} // namespace

status check_build_flags(const project_flags& flags, const app_settings& app) {
  if (!flags.release.images_from.empty()
      && (flags.build || !flags.registry.empty() || app.pull))
    return fail(errc::invalid_config,
                "--images-from takes none of --build, --registry and --pull");
  if (!flags.registry.empty() && flags.build_mem > 0)
    return fail(errc::invalid_config,
                "--build-mem is for builds in the cluster, not for --registry");
  return flags.registry.empty() ? status{} : check_registry(flags.registry);
}

status build_images(project_sender& project, const model& source,
                    const translation& site, const project_flags& flags,
                    const Question::Build& asked, Answer& built,
                    exposed_ports& exposed) {
  std::vector<image_request> requests;
  for (const auto& image : asked.images()) {
    auto found
      = std::ranges::find(site.builds, image.name(), &image_request::name);
    if (found == site.builds.end())
      return fail(errc::malformed_message, "no service builds " + image.name());
    requests.push_back(*found);
  }
  auto images
    = flags.registry.empty()
        ? build_in_cluster(project, source, requests, flags, asked, built)
        : build_for_registry(source, requests, flags.registry, built);
  if (!images)
    return images.error();
  for (size_t i = 0; i < requests.size(); ++i) {
    (*built.mutable_images())[requests[i].name] = (*images)[i].reference;
    exposed["/" + requests[i].name] = (*images)[i].ports;
  }
  return {};
}

} // namespace agora::compose
