// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/image_pins.hpp"

#include "actors/frameworks/service/model/pinned_images.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "runtime/validation/container_options.hpp"

namespace agora::service {

namespace {

/// A version in the history may be older than its configuration's first start.
void complete_pins(Spec& spec, const service_entry& service) {
  auto take_from = [&](const Spec& other) {
    if (other.config() != spec.config())
      return;
    for (const auto& entry : other.pinned_images())
      if (entry.second.has_digest())
        (*spec.mutable_pinned_images())[entry.first] = entry.second;
  };
  for (const auto& entry : service.history)
    take_from(entry.second);
  take_from(service.record.original());
  take_from(service.record.target());
}

/// The newest version with that image; null for none.
const Spec* last_user_of(const std::string& image,
                         const service_entry* service) {
  if (service == nullptr)
    return nullptr;
  const auto* original
    = service->target() != nullptr ? &service->record.original() : nullptr;
  for (const auto* spec : {orphan_spec(*service), service->target(), original})
    if (spec != nullptr && pinnable_images(*spec).contains(image))
      return spec;
  return nullptr;
}

} // namespace

void inherit_pins(Spec& spec, const service_entry* service,
                  timestamp pulled_at) {
  if (spec.has_config()) {
    if (service != nullptr && !spec.pinned_images().empty())
      complete_pins(spec, *service);
    return;
  }
  auto& pins = *spec.mutable_pinned_images();
  pins.clear();
  for (const auto& image : pinnable_images(spec)) {
    const auto* before = last_user_of(image, service);
    if (pulled_at != 0)
      pins[image].set_pulled_at(pulled_at);
    else if (before == nullptr)
      pins[image] = {};
    else if (before->pinned_images().contains(image))
      pins[image] = before->pinned_images().at(image);
  }
}

void warn_of_kept_digests(const Spec& before, const Spec& after,
                          findings& found) {
  constexpr size_t shown_bytes = 19;
  if (before.config() == after.config())
    return;
  for (const auto& entry : after.pinned_images())
    if (entry.second.has_digest())
      found.warn(after.app().id(),
                 "keeps " + entry.first + " at "
                   + entry.second.digest().substr(0, shown_bytes)
                   + "; --pull takes the tag anew",
                 codes::digest_kept);
}

bool take_digest(service_table& table, service_entry& service,
                 const InstanceRecord& record, const std::string& task,
                 const std::string& digest) {
  const auto* spec = service.find_config(record.config());
  return spec == nullptr
         || pin_image(table, service, record.config(),
                      std::string{image_of_task(*spec, task)}, digest);
}

bool pin_image(service_table& table, service_entry& service, timestamp config,
               const std::string& image, const std::string& digest) {
  const auto* spec = service.find_config(config);
  if (spec == nullptr || !is_image_digest(digest))
    return true;
  auto pin = spec->pinned_images().find(image);
  if (pin == spec->pinned_images().end())
    return true;
  if (pin->second.has_digest())
    return pin->second.digest() == digest;
  table.edit(service, [&](ServiceRecord& edited) {
    if (edited.target().config() == config)
      (*edited.mutable_target()->mutable_pinned_images())[image].set_digest(
        digest);
    if (edited.original().config() == config)
      (*edited.mutable_original()->mutable_pinned_images())[image].set_digest(
        digest);
  });
  return true;
}

} // namespace agora::service
