// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/resource_operations.hpp"

#include "runtime/base/check.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"

namespace agora {

namespace {

using wire_operation = v1::Offer::Operation;

status bad_operation(const std::string& text) {
  return fail(errc::invalid_resources, text);
}

/// @param volumes Whether all must be volumes; otherwise none may be.
result<resources> read_operands(const wire_resources& list, bool volumes) {
  auto all = resources_from_wire(list);
  if (!all)
    return all;
  if (all->empty())
    return bad_operation("it names no resources");
  for (const auto& tag : volumes_of(*all))
    if (tag.volume()->read_only)
      return bad_operation("only a task can name a volume as read-only");
  auto wrong = all->filtered([volumes](const resource_tag& tag) {
    return (tag.volume() != nullptr) != volumes;
  });
  if (!wrong.empty())
    return bad_operation(to_string(wrong)
                         + (volumes
                              ? " is not a persistent volume"
                              : " is a persistent volume; destroy it first"));
  return all;
}

result<resources> read_operand(const v1::Resource& one, bool volume) {
  wire_resources list;
  *list.Add() = one;
  return read_operands(list, volume);
}

/// From what `list` is without its innermost reservations, to `list`.
result<conversion> reserving(const wire_resources& list) {
  auto reserved = read_operands(list, false);
  if (!reserved)
    return std::move(reserved.error());
  if (auto wrong = reserved->minus_saturated(converted_part(*reserved));
      !wrong.empty())
    return bad_operation(to_string(wrong) + " is not dynamically reserved");
  auto before = reserved->retagged([](const resource_tag& tag) {
    return tag.truncated(tag.reservations().size() - 1);
  });
  if (!before)
    return std::move(before.error());
  return conversion{std::move(*before), std::move(*reserved)};
}

result<conversion> reserving_from(const wire_operation::Reserve& operation) {
  auto made = reserving(operation.resources());
  if (!made || operation.source().empty())
    return made;
  auto source = read_operands(operation.source(), false);
  if (!source)
    return std::move(source.error());
  if (unconverted(*source) != unconverted(made->converted))
    return bad_operation("source and resources must be the same amounts, with "
                         "the same static reservations");
  // unconverted() drops all tags of a bundle that has a mount disk twice.
  if (sources_of(unconverted(made->converted)).empty()
      != sources_of(made->converted).empty())
    return bad_operation("it names a mount disk twice");
  return conversion{std::move(*source), std::move(made->converted)};
}

resource_tag without_volume(const resource_tag& tag) {
  return tag.truncated(tag.reservations().size());
}

/// From the reserved disk that the volumes are made of, to them.
result<conversion> creating(const wire_resources& list) {
  auto volumes = read_operands(list, true);
  if (!volumes)
    return std::move(volumes.error());
  // Two volumes may name one mount disk.
  auto disk = volumes->retagged(without_volume);
  if (!disk)
    return std::move(disk.error());
  return conversion{std::move(*disk), std::move(*volumes)};
}

result<conversion> reversed(result<conversion> what) {
  if (what)
    std::swap(what->consumed, what->converted);
  return what;
}

/// From a volume and the disk that it gains, to the larger volume; or back.
/// @param change_milli Negative to shrink it.
result<conversion> resizing(const v1::Resource& wire, int64_t change_milli) {
  auto before = read_operand(wire, true);
  if (!before)
    return std::move(before.error());
  auto tag = volumes_of(*before).front();
  auto volume = *tag.volume();
  if (change_milli < 0 && volume.shared && volume_name_of(tag).empty())
    return bad_operation("a shared volume cannot shrink");
  if (tag.is_mount_disk())
    return bad_operation("a volume on a mount disk cannot be resized");
  if (change_milli == 0 || volume.size.milli() + change_milli <= 0)
    return bad_operation(
      "the change, and the volume after it, must be larger than zero");
  volume.size = scalar_amount::of_milli(volume.size.milli() + change_milli);
  conversion made{std::move(*before),
                  *resources::of("disk", volume.size, tag.with_volume(volume))};
  (change_milli > 0 ? made.consumed : made.converted)
    += *resources::of("disk", scalar_amount::of_milli(std::abs(change_milli)),
                      without_volume(tag));
  return made;
}

result<conversion> growing(const wire_operation::GrowVolume& operation) {
  auto addition = read_operand(operation.addition(), false);
  if (!addition)
    return std::move(addition.error());
  auto made = resizing(operation.volume(), addition->disk().milli());
  if (made && !made->consumed.contains(*addition))
    return bad_operation(
      "addition must be disk with the volume's reservations and source");
  return made;
}

result<conversion> shrinking(const wire_operation::ShrinkVolume& operation) {
  auto amount = scalar_amount::from_double(operation.subtract().value());
  if (!amount)
    return std::move(amount.error());
  return resizing(operation.volume(), -amount->milli());
}

} // namespace

result<conversion> conversion_of(const v1::Offer::Operation& operation) {
  switch (operation.type()) {
    case wire_operation::RESERVE:
      return reserving_from(operation.reserve());
    case wire_operation::UNRESERVE:
      return reversed(reserving(operation.unreserve().resources()));
    case wire_operation::CREATE:
    case wire_operation::RESTORE:
      return creating(operation.create().volumes());
    case wire_operation::DESTROY:
    case wire_operation::RETAIN:
      return reversed(creating(operation.destroy().volumes()));
    case wire_operation::GROW_VOLUME:
      return growing(operation.grow_volume());
    case wire_operation::SHRINK_VOLUME:
      return shrinking(operation.shrink_volume());
    default:
      return fail(errc::invalid_argument, "this operation is not supported");
  }
}

v1::Offer::Operation make_operation(v1::Offer::Operation::Type type,
                                    const resources& what) {
  wire_operation made;
  made.set_type(type);
  auto* list
    = type == wire_operation::RESERVE
        ? made.mutable_reserve()->mutable_resources()
      : type == wire_operation::UNRESERVE
        ? made.mutable_unreserve()->mutable_resources()
      : type == wire_operation::CREATE || type == wire_operation::RESTORE
        ? made.mutable_create()->mutable_volumes()
      : type == wire_operation::DESTROY || type == wire_operation::RETAIN
        ? made.mutable_destroy()->mutable_volumes()
        : nullptr;
  AGORA_CHECK(list != nullptr);
  *list = resources_to_wire(what);
  return made;
}

resources sized_volume(const resource_tag& tag, scalar_amount size) {
  auto volume = *tag.volume();
  volume.size = size;
  return *resources::of("disk", size, tag.with_volume(std::move(volume)));
}

resource_tag find_volume_in(const resources& pool, std::string_view role,
                            std::string_view id) {
  for (const auto& tag : volumes_of(pool))
    if (tag.role() == role && tag.volume()->id == id)
      return tag;
  return {};
}

std::vector<v1::Offer::Operation> plan_volume_growth(const resource_tag& volume,
                                                     scalar_amount size,
                                                     scalar_amount spare) {
  auto more = size.milli() - volume.volume()->size.milli();
  auto wire = resources_to_wire(sized_volume(volume, volume.volume()->size))[0];
  auto disk = [&](int64_t milli) {
    auto part = wire;
    part.clear_shared();
    part.clear_disk();
    if (wire.disk().has_source())
      *part.mutable_disk()->mutable_source() = wire.disk().source();
    part.mutable_scalar()->set_value(
      scalar_amount::of_milli(milli).to_double());
    return part;
  };
  std::vector<wire_operation> all;
  if (more > spare.milli() && !volume.is_mount_disk()
      && !volume.reservations().back().is_static) {
    all.emplace_back().set_type(wire_operation::RESERVE);
    *all.back().mutable_reserve()->add_resources() = disk(more - spare.milli());
  }
  all.emplace_back().set_type(wire_operation::GROW_VOLUME);
  *all.back().mutable_grow_volume()->mutable_volume() = wire;
  *all.back().mutable_grow_volume()->mutable_addition() = disk(more);
  return all;
}

std::string retained_id_of(const v1::Offer::Operation& restore,
                           const std::string& id) {
  const auto& create = restore.create();
  if (create.restored_from_size() == create.volumes_size())
    for (int i = 0; i < create.volumes_size(); ++i)
      if (create.volumes(i).disk().persistence().id() == id)
        return create.restored_from(i);
  return id;
}

} // namespace agora
