// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/random_operations.hpp"

#include "runtime/base/check.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resource_operations.hpp"
#include "runtime/resources/resources_codec.hpp"

namespace agora::simulation {

namespace {

using offer_operation = v1::Offer::Operation;

const auto disk_step = scalar_amount::of_milli(10'000);

resources with_tag(const resources& pool, const resource_tag& wanted) {
  return pool.filtered([&](const resource_tag& tag) {
    return tag == wanted;
  });
}

std::vector<resource_tag> tags_of(const resources& pool) {
  std::vector<resource_tag> tags;
  pool.for_each_part(
    [&](std::string_view, const resource_value&, const resource_tag& tag) {
      if (tags.empty() || tags.back() != tag)
        tags.push_back(tag);
    });
  return tags;
}

resources tagged(const resources& amount, const resource_tag& tag) {
  return *amount.retagged([&](const resource_tag&) {
    return tag;
  });
}

offer_operation on_volume(random_source& random, const resources& volume,
                          const resource_tag& tag) {
  offer_operation made;
  if (!tag.is_mount_disk() && random.chance(0.3)) {
    made.set_type(offer_operation::GROW_VOLUME);
    *made.mutable_grow_volume()->mutable_volume()
      = resources_to_wire(volume)[0];
    *made.mutable_grow_volume()->mutable_addition() = resources_to_wire(
      *resources::of("disk", disk_step, tag.with_volume({})))[0];
  } else if (random.chance(0.4)) {
    made.set_type(offer_operation::SHRINK_VOLUME);
    *made.mutable_shrink_volume()->mutable_volume()
      = resources_to_wire(volume)[0];
    made.mutable_shrink_volume()->mutable_subtract()->set_value(4);
  } else {
    made = make_operation(offer_operation::DESTROY, volume);
  }
  return made;
}

offer_operation on_part(random_source& random, const resources& part,
                        const resource_tag& tag, const std::string& role) {
  if (tag.volume() != nullptr)
    return on_volume(random, part, tag);
  auto disk = tag.is_mount_disk() ? part.disk() : disk_step;
  if (!tag.is_reserved() || random.chance(0.2))
    return make_operation(
      offer_operation::RESERVE,
      tagged(resources::of_milli(250 * random.between(1, 3), 128'000,
                                 std::max<int64_t>(disk.milli(), 40'000))
               .intersected(part.flattened()),
             tag.refined({role})));
  if (random.chance(0.3))
    return make_operation(offer_operation::UNRESERVE, part);
  // Few ids, so that they collide, and are used again after a DESTROY.
  auto id = "v" + std::to_string(random.below(4));
  return make_operation(offer_operation::CREATE,
                        *resources::of("disk", disk,
                                       tag.with_volume(persistent_volume{
                                         id, disk, id, random.chance(0.3)})));
}

bool apply_to(resources& pool, const offer_operation& what) {
  auto step = conversion_of(what);
  if (!step)
    return false;
  auto after = pool;
  if (after.subtract(step->consumed) || after.add(step->converted))
    return false;
  pool = std::move(after);
  return true;
}

} // namespace

std::optional<offer_operation> random_operation(random_source& random,
                                                resources& pool,
                                                const std::string& role) {
  auto tags = tags_of(pool);
  if (tags.empty())
    return std::nullopt;
  const auto& tag = tags[random.below(tags.size())];
  auto made = on_part(random, with_tag(pool, tag), tag, role);
  // The master refuses that in an ACCEPT.
  if (made.has_grow_volume() && tag.is_shared())
    return std::nullopt;
  return apply_to(pool, made) ? std::optional{made} : std::nullopt;
}

std::vector<offer_operation> undoing_operations(resources total) {
  std::vector<offer_operation> all;
  for (auto left = converted_part(total); !left.empty();
       left = converted_part(total)) {
    auto volumes = volumes_of(left);
    auto tag = volumes.empty() ? tags_of(left).back() : volumes.back();
    all.push_back(make_operation(volumes.empty() ? offer_operation::UNRESERVE
                                                 : offer_operation::DESTROY,
                                 with_tag(total, tag)));
    auto is_undone = apply_to(total, all.back());
    AGORA_CHECK(is_undone);
  }
  return all;
}

} // namespace agora::simulation
