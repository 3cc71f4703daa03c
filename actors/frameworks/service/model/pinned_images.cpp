// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/pinned_images.hpp"

#include "runtime/validation/container_options.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// Null unless the image of `app` is pinned.
const PinnedImage* pin_of(const Spec& spec, const App& app) {
  const auto& docker = app.container().docker();
  auto found = spec.pinned_images().find(docker.image());
  return found != spec.pinned_images().end() && !docker.force_pull_image()
           ? &found->second
           : nullptr;
}

} // namespace

std::set<std::string> pinnable_images(const Spec& spec) {
  std::set<std::string> images;
  // A custom executor would not report the digest.
  if (const auto& docker = spec.app().container().docker();
      !docker.force_pull_image() && !spec.app().has_executor()
      && has_registry_tag(docker.image()))
    images.insert(docker.image());
  for (const auto& one : spec.pod().containers())
    if (!one.image().force_pull() && has_registry_tag(one.image().id()))
      images.insert(one.image().id());
  return images;
}

const std::string& image_of_task(const Spec& spec, const std::string& name) {
  const auto& containers = spec.pod().containers();
  auto found = std::ranges::find(containers, name, &Container::name);
  return found != containers.end() ? found->image().id()
                                   : spec.app().container().docker().image();
}

int64_t last_pull_of(const Spec& spec) {
  int64_t last = 0;
  for (const auto& entry : spec.pinned_images())
    last = std::max(last, entry.second.pulled_at());
  return last;
}

void add_image_pin(const Spec& spec, const App& app, v1::TaskInfo& task) {
  const auto* pin = pin_of(spec, app);
  if (pin == nullptr)
    return;
  auto& asked = *task.mutable_container()->mutable_image_pin();
  if (pin->has_digest())
    asked.set_digest(pin->digest());
  else if (pin->has_pulled_at())
    asked.set_must_pull(true);
}

void use_pinned_image(const Spec& spec, App& copy) {
  const auto* pin = pin_of(spec, copy);
  if (pin == nullptr)
    return;
  auto& docker = *copy.mutable_container()->mutable_docker();
  // A migration from the agent's cache could be older than its release.
  if (pin->has_digest())
    docker.set_image(docker.image() + "@" + pin->digest());
  else
    docker.set_force_pull_image(true);
}

} // namespace agora::service
