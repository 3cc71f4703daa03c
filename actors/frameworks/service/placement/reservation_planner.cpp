// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/reservation_planner.hpp"

#include "actors/frameworks/kit/placement/task_template.hpp"
#include "actors/frameworks/service/model/container_command.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/placement/spec_needs.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resource_operations.hpp"

#include <algorithm>
#include <set>

namespace agora::service {

namespace {

using wire_operation = v1::Offer::Operation;

/// In the order of their keys.
constexpr auto framework_label = "agora_framework";
constexpr auto reservation_label = "agora_reservation";

reservation reservation_for(const v1::Offer& offer, const std::string& id) {
  return {
    offer.allocation_info().role(),
    false,
    {},
    {{framework_label, offer.framework_id().value()}, {reservation_label, id}}};
}

resources refined_by(const resources& amount, const reservation& inner) {
  return *amount.retagged([&](const resource_tag& tag) {
    return tag.refined(inner);
  });
}

/// @param levels How many of the innermost reservations go, besides the
/// volumes.
resources stripped(const resources& amount, size_t levels) {
  return *amount.retagged([levels](const resource_tag& tag) {
    return tag.truncated(tag.reservations().size() - levels);
  });
}

resources only_volumes(const resources& amount) {
  return amount.filtered([](const resource_tag& tag) {
    return tag.volume() != nullptr;
  });
}

wire_operation reserve_as(const std::string& id, const resources& amount) {
  auto operation = make_operation(wire_operation::RESERVE, amount);
  operation.mutable_id()->set_value(id);
  return operation;
}

/// The indexes of the definition's volumes that `parts` lacks. It leaves only
/// those in `needs`.
std::vector<int> keep_absent_volumes(kit::task_needs& needs,
                                     const resources& parts,
                                     const std::string& id) {
  std::set<std::string> present;
  for (const auto& tag : volumes_of(parts))
    present.insert(tag.volume()->id);
  std::vector<int> absent;
  auto all = std::exchange(needs.volumes, {});
  for (int i = 0; i < std::ssize(all); ++i)
    if (!present.contains(volume_id_of(id, i))) {
      absent.push_back(i);
      needs.volumes.push_back(all[i]);
    }
  return absent;
}

/// The volumes of the reservation `id` that `parts` lacks, on the disks of
/// `sources`.
resources make_volumes(const Spec& spec, const v1::Offer& offer,
                       const std::string& id, const resources& parts,
                       const std::vector<resource_tag>& sources) {
  const auto& app = spec.app();
  auto own = reservation_for(offer, id);
  auto needs = needs_of(spec);
  auto absent = keep_absent_volumes(needs, parts, id);
  resources volumes;
  for (size_t i = 0; i < absent.size(); ++i) {
    const auto& wanted = app.container().volumes(absent[i]);
    auto size = needs.volumes.at(i).size_on(sources.at(i));
    // The containers of a pod may all mount one volume.
    const persistent_volume volume{volume_id_of(id, absent[i]), size,
                                   wanted.container_path(), spec.has_pod()};
    volumes += *resources::of("disk", size,
                              sources.at(i).refined(own).with_volume(volume));
  }
  return volumes;
}

/// A launch finds a volume by the definition's path, which may have changed. A
/// pod's volume that was recovered from a task has the path of that task's
/// mount.
resources with_defined_paths(const resources& amount, const App& app,
                             const std::string& id) {
  return *amount.retagged([&](const resource_tag& tag) {
    for (int i = 0; i < app.container().volumes_size(); ++i) {
      if (tag.volume() == nullptr || tag.volume()->id != volume_id_of(id, i))
        continue;
      auto volume = *tag.volume();
      volume.container_path = app.container().volumes(i).container_path();
      return tag.with_volume(std::move(volume));
    }
    return tag;
  });
}

/// The agent may have no room for more than a volume had at its deletion.
Spec with_kept_sizes(Spec spec, const std::string& id,
                     const ReservationRecord& record) {
  for (int i = 0; i < spec.app().container().volumes_size(); ++i) {
    if (spec.app().container().volumes(i).persistent().type() == "mount")
      continue;
    auto kept = kept_disk_volume(record, volume_id_of(id, i));
    if (kept.volume() != nullptr)
      set_volume_size(
        spec, i, static_cast<uint32_t>(kept.volume()->size.milli() / 1000));
    else if (is_added_volume(record, i))
      set_volume_size(spec, i, 1);
  }
  return spec;
}

} // namespace

std::vector<wire_operation> plan_new_reservation(const Spec& spec,
                                                 const v1::Offer& offer,
                                                 kit::placement& placed) {
  auto& given = placed.given;
  auto volumes = make_volumes(spec, offer, placed.id, {}, given.volume_sources);
  given.amount = refined_by(given.amount, reservation_for(offer, placed.id));
  given.amount += volumes;
  return {reserve_as(placed.id, stripped(given.amount, 0)),
          make_operation(wire_operation::CREATE, volumes)};
}

std::optional<std::vector<wire_operation>>
plan_return(const Spec& spec, const std::string& id,
            const ReservationRecord& record, kit::open_offer& on,
            kit::placement& placed, std::mt19937_64& random) {
  auto needs = needs_of(spec);
  auto& given = placed.given;
  given.amount = with_defined_paths(given.amount, spec.app(), id);
  auto volumes = only_volumes(given.amount);
  auto absent = keep_absent_volumes(needs, volumes, id);
  if (!absent.empty() && !is_added_volume(record, absent.front()))
    return std::nullopt;
  auto rest = given.amount.minus_saturated(volumes);
  auto serves = [](uint32_t port, uint32_t wanted) {
    return wanted == 0 || wanted == port;
  };
  std::vector<wire_operation> operations;
  if (absent.empty() && std::ranges::equal(given.ports, needs.ports, serves)
      && rest.flattened() == kit::bundle_of(needs.scalars, given.ports))
    return operations;
  auto left = on.balance;
  left.add(stripped(rest, 1));
  if (left.missing(needs).any())
    return std::nullopt;
  given = left.take(needs, random, given.ports);
  given.amount = refined_by(given.amount, reservation_for(*on.offer, id));
  if (!rest.empty())
    operations.push_back(make_operation(wire_operation::UNRESERVE, rest));
  auto added = make_volumes(spec, *on.offer, id, volumes, given.volume_sources);
  given.amount += added;
  operations.push_back(reserve_as(placed.id, stripped(given.amount, 0)));
  if (!added.empty())
    operations.push_back(make_operation(wire_operation::CREATE, added));
  given.amount += volumes;
  on.balance = std::move(left);
  return operations;
}

std::vector<v1::Offer::Operation>
plan_volume_restore(const Spec& defined, const v1::Offer& offer,
                    const std::string& id, const ReservationRecord& record,
                    const resources& parts, kit::offer_balance& balance) {
  const auto spec = with_kept_sizes(defined, id, record);
  auto left = balance;
  auto rest = parts.minus_saturated(only_volumes(parts));
  left.add(stripped(rest, 1));
  auto needs = needs_of(spec);
  // The data is on one disk, however many would suit the definition.
  for (int index = 0; auto& volume : needs.volumes)
    if (auto kept = kept_disk_volume(record, volume_id_of(id, index++));
        kept.source() != nullptr)
      volume.allows_root = [kept](const std::string& root) {
        return root == kept.source()->root;
      };
  keep_absent_volumes(needs, parts, id);
  auto sources = left.take_volumes(needs);
  if (!sources)
    return {};
  auto volumes = make_volumes(spec, offer, id, parts, *sources);
  std::vector<wire_operation> operations;
  if (!rest.empty())
    operations.push_back(make_operation(wire_operation::UNRESERVE, rest));
  operations.push_back(
    make_operation(wire_operation::RESERVE, stripped(volumes, 0)));
  operations.push_back(make_operation(wire_operation::RESTORE, volumes));
  if (auto& restore = *operations.back().mutable_create();
      record.has_former_id())
    for (const auto& volume : restore.volumes())
      restore.add_restored_from(
        record.former_id()
        + volume.disk().persistence().id().substr(id.size()));
  balance = std::move(left);
  return operations;
}

void require_volume_data(v1::Offer::Operation& launch, const App& app,
                         const std::string& id,
                         const ReservationRecord& record) {
  for (auto& task : kit::tasks_of(launch)) {
    auto& command = container_command(task);
    command.set_needs_volume_data(true);
    for (int i = 0; i < app.container().volumes_size(); ++i)
      if (is_added_volume(record, i))
        command.add_added_volumes(volume_id_of(id, i));
  }
}

std::string reservation_id_of(const resource_tag& tag) {
  for (const auto& [key, value] : tag.reservations().back().labels)
    if (key == reservation_label)
      return value.value_or("");
  return {};
}

std::map<std::string, resources> own_reservations(const kit::open_offer& open) {
  std::map<std::string, resources> found;
  open.owned.for_each_part([&](std::string_view name,
                               const resource_value& value,
                               const resource_tag& tag) {
    const auto& labels = tag.reservations().back().labels;
    if (labels.size() == 2
        && labels[0]
             == reservation::label{framework_label,
                                   open.offer->framework_id().value()}
        && labels[1].first == reservation_label)
      found[labels[1].second.value_or("")] += *resources::of(name, value, tag);
  });
  return found;
}

std::vector<v1::Offer::Operation> plan_release(const resources& parts,
                                               bool retains) {
  std::vector<wire_operation> operations;
  if (auto volumes = only_volumes(parts); !volumes.empty())
    operations.push_back(make_operation(
      retains ? wire_operation::RETAIN : wire_operation::DESTROY, volumes));
  operations.push_back(
    make_operation(wire_operation::UNRESERVE, stripped(parts, 0)));
  return operations;
}

} // namespace agora::service
