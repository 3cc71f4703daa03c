// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/reservation_planner.hpp"

#include "actors/frameworks/service/model/volume_codec.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resource_operations.hpp"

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

/// The volumes of the reservation `id`; nothing if `left` lacks the disk.
std::optional<resources> take_volumes(const Spec& spec, const v1::Offer& offer,
                                      const std::string& id,
                                      offer_balance& left) {
  const auto& app = spec.app();
  auto own = reservation_for(offer, id);
  resources volumes;
  for (int i = 0; i < app.container().volumes_size(); ++i) {
    const auto& wanted = app.container().volumes(i);
    auto size
      = scalar_amount::of_milli(int64_t{wanted.persistent().size()} * 1000);
    auto source = left.take_disk(app, size);
    if (!source)
      return std::nullopt;
    // The containers of a pod may all mount one volume.
    const persistent_volume volume{volume_id_of(id, i), size,
                                   wanted.container_path(), spec.has_pod()};
    volumes += *resources::of(
      "disk", size, resource_tag{source->refined(own).reservations(), volume});
  }
  return volumes;
}

} // namespace

std::optional<reservation_plan>
plan_new_reservation(const resident_request& request, offer_balance& balance) {
  const auto& app = request.spec.app();
  auto own = reservation_for(request.offer, request.instance_id);
  auto left = balance;
  auto volumes
    = take_volumes(request.spec, request.offer, request.instance_id, left);
  if (!volumes || left.missing(app, scalars_of(request.spec)).any())
    return std::nullopt;
  reservation_plan plan{
    left.take(app, scalars_of(request.spec), request.random), {}};
  plan.given.amount = refined_by(plan.given.amount, own);
  plan.given.amount += *volumes;
  plan.operations
    = {reserve_as(request.instance_id, stripped(plan.given.amount, 0)),
       make_operation(wire_operation::CREATE, *volumes)};
  balance = std::move(left);
  return plan;
}

std::optional<reservation_plan> plan_return(const resident_request& request,
                                            const std::string& id,
                                            const ReservationRecord& record,
                                            const resources& parts,
                                            offer_balance& balance) {
  const auto& app = request.spec.app();
  auto needed = scalars_of(request.spec);
  reservation_plan plan{{parts, {record.ports().begin(), record.ports().end()}},
                        {}};
  auto volumes = only_volumes(plan.given.amount);
  if (volumes.size() != static_cast<size_t>(app.container().volumes_size()))
    return std::nullopt;
  auto rest = plan.given.amount.minus_saturated(volumes);
  if (ports_fit(app, plan.given.ports)
      && rest.flattened() == bundle_of(needed, plan.given.ports))
    return plan;
  auto left = balance;
  left.add(stripped(rest, 1));
  if (left.missing(app, needed).any())
    return std::nullopt;
  plan.given = left.take(app, needed, request.random, plan.given.ports);
  plan.given.amount
    = refined_by(plan.given.amount, reservation_for(request.offer, id));
  if (!rest.empty())
    plan.operations.push_back(make_operation(wire_operation::UNRESERVE, rest));
  plan.operations.push_back(reserve_as(request.instance_id, plan.given.amount));
  plan.given.amount += volumes;
  balance = std::move(left);
  return plan;
}

std::vector<v1::Offer::Operation> plan_volume_restore(const Spec& spec,
                                                      const v1::Offer& offer,
                                                      const std::string& id,
                                                      const resources& parts,
                                                      offer_balance& balance) {
  auto left = balance;
  left.add(stripped(parts, 1));
  auto volumes = take_volumes(spec, offer, id, left);
  if (!volumes)
    return {};
  std::vector<wire_operation> operations;
  if (!parts.empty())
    operations.push_back(make_operation(wire_operation::UNRESERVE, parts));
  operations.push_back(
    make_operation(wire_operation::RESERVE, stripped(*volumes, 0)));
  operations.push_back(make_operation(wire_operation::RESTORE, *volumes));
  balance = std::move(left);
  return operations;
}

void require_volume_data(v1::Offer::Operation& launch) {
  auto& tasks
    = launch.has_launch()
        ? *launch.mutable_launch()->mutable_task_infos()
        : *launch.mutable_launch_group()->mutable_task_group()->mutable_tasks();
  for (auto& task : tasks)
    task.mutable_command()->set_needs_volume_data(true);
}

std::string reservation_id_of(const resource_tag& tag) {
  for (const auto& [key, value] : tag.reservations().back().labels)
    if (key == reservation_label)
      return value.value_or("");
  return {};
}

std::map<std::string, resources>
own_reservations(const v1::Offer& offer, const offer_balance& balance) {
  std::map<std::string, resources> found;
  balance.owned().for_each_part([&](std::string_view name,
                                    const resource_value& value,
                                    const resource_tag& tag) {
    const auto& labels = tag.reservations().back().labels;
    if (labels.size() == 2
        && labels[0]
             == reservation::label{framework_label,
                                   offer.framework_id().value()}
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
