// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/check.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "storage/cluster/apply/cluster_applier.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "storage/cluster/format/state_keys.hpp"
#include "storage/cluster/record_links.hpp"
#include "storage/cluster/volume_backups.hpp"

#include <map>
#include <set>

namespace agora {

namespace {

session::DestroyedVolume volume_request(const resource_tag& tag,
                                        uint64_t index) {
  session::DestroyedVolume volume;
  volume.set_role(std::string{tag.role()});
  volume.set_id(tag.volume()->id);
  volume.set_index(index);
  if (const auto* source = tag.source())
    volume.set_disk(source->root);
  return volume;
}

/// Adds what the agent must do with the data of the operation's volumes.
void add_volume_requests(const v1::Offer::Operation& operation,
                         const conversion& step, const framework_id& owner,
                         uint64_t index,
                         std::vector<session::DestroyedVolume>& requests) {
  if (!moves_volumes(operation)
      && operation.type() != v1::Offer::Operation::DESTROY)
    return;
  auto restores = operation.type() == v1::Offer::Operation::RESTORE;
  for (const auto& tag :
       volumes_of(restores ? step.converted : step.consumed)) {
    auto& volume = requests.emplace_back(volume_request(tag, index));
    if (moves_volumes(operation)) {
      volume.set_owner(owner.text());
      volume.set_restores(restores);
    }
    if (auto former = retained_id_of(operation, volume.id());
        former != volume.id())
      volume.set_former_id(former);
  }
}

/// Gives the users of a volume its new size, so that they release what the
/// agent has. The leader then tells the allocator of the whole agent.
void grow_in_use(agent_record& place, const conversion& growth,
                 write_batch& changes) {
  auto grow = [&](auto& user) {
    if (!user.amount.contains(growth.consumed))
      return false;
    user.amount -= growth.consumed;
    user.amount += growth.converted;
    if (place.counted() && !has_shared_volume(growth.consumed)) {
      const auto& owner = user.framework->id;
      remove_usage(place, owner, user.role.text(), growth.consumed);
      AGORA_CHECK(!add_usage(place, owner, user.role.text(), growth.converted));
    }
    return true;
  };
  for (auto* task : place.tasks)
    if (!task->terminal() && grow(*task))
      changes.put(state_keys::of_task(task->framework->id, *task->id),
                  stable_bytes(to_stored(*task)));
  for (auto& [key, executor] : place.executors)
    if (grow(executor))
      changes.put(state_keys::of_executor(place.id, key),
                  stable_bytes(to_stored(executor)));
}

} // namespace

std::string cluster_applier::made_uuid(size_t place) const {
  std::string bytes;
  for (auto number : {out_.index, state_.epoch_.generation << 16U | place})
    for (unsigned shift = 0; shift < 64; shift += 8)
      bytes += static_cast<char>(number >> shift & 0xffU);
  return bytes;
}

void cluster_applier::convert(agent_record& place,
                              const agent_conversion& done) {
  place.total = done.total();
  prune_backups(place);
  review_data(place);
  place.destroyed.insert(place.destroyed.end(), out_.destroyed.begin(),
                         out_.destroyed.end());
  store(place);
}

status cluster_applier::on(const session::ChangeResources& what) {
  auto done = plan_resource_change(state_, what);
  if (!done)
    return std::move(done.error());
  for (const auto& tag : done->destroyed())
    out_.destroyed.push_back(volume_request(tag, out_.index));
  for (const auto& growth : done->grown())
    grow_in_use(agent(what.agent_id()), growth, changes_);
  convert(agent(what.agent_id()), *done);
  return {};
}

status cluster_applier::apply_operations(const cluster::TasksAccepted& what) {
  if (what.operations().empty())
    return {};
  if (!state_.supports(feature::sharing)
      || what.operations_size() > operations_per_entry)
    return fail(errc::invalid_argument,
                "the entry cannot have these operations");
  auto& owner = framework(what.framework_id());
  auto& place = agent(what.agent_id());
  agent_conversion done{place, state_.limits_};
  std::vector<v1::OperationStatus> finished;
  std::vector<session::DestroyedVolume> requests;
  std::set<std::string> ids;
  for (const auto& operation : what.operations()) {
    auto step = conversion_of(operation);
    if (auto err = step ? done.apply(*step) : std::move(step.error()))
      return err;
    add_volume_requests(operation, *step, owner.id, out_.index, requests);
    if (!operation.has_id())
      continue;
    if (auto err
        = check_operation_id(state_, owner, operation.id().value(), ids.size()))
      return err;
    if (!ids.insert(operation.id().value()).second)
      return fail(errc::already_exists, "two operations have one id");
    auto& update = finished.emplace_back();
    update.mutable_operation_id()->set_value(operation.id().value());
    update.set_state(v1::OPERATION_FINISHED);
    update.mutable_agent_id()->set_value(place.id.text());
    update.mutable_uuid()->set_value(made_uuid(ids.size()));
    *update.mutable_converted_resources()
      = resources_to_wire(step->converted, {.allocation_role = what.role()});
  }
  for (const auto& request : requests)
    if (request.has_owner() && state_.supports(feature::retained_backups))
      follow_retention(place, request);
  out_.destroyed = std::move(requests);
  convert(place, done);
  for (const auto& update : finished) {
    const auto& id = update.operation_id().value();
    changes_.put(state_keys::of_operation(owner.id, id),
                 stable_bytes(to_stored(owner.id, update)));
    owner.operations[id] = update;
  }
  out_.operations = std::move(finished);
  return {};
}

status cluster_applier::on(const cluster::OperationAcknowledged& what) {
  const auto& id = what.operation_id().value();
  auto owner
    = state_.frameworks_.find(id_of<framework_id>(what.framework_id()));
  if (owner != state_.frameworks_.end()) {
    auto& operations = owner->second.operations;
    if (auto found = operations.find(id);
        found != operations.end()
        && found->second.uuid().value() == what.uuid()) {
      changes_.erase(state_keys::of_operation(owner->first, id));
      operations.erase(found);
      return {};
    }
  }
  return fail(errc::not_found,
              "no such operation waits for its acknowledgement");
}

status cluster_applier::on(const cluster::VolumeRemoved& what) {
  if (auto known = find_present_agent(state_, what.agent_id()); !known)
    return std::move(known.error());
  auto& place = agent(what.agent_id());
  const auto& removed = what.volume();
  if (std::erase_if(place.destroyed,
                    [&](const session::DestroyedVolume& one) {
                      return one.index() == removed.index()
                             && one.role() == removed.role()
                             && one.id() == removed.id()
                             && one.restores() == removed.restores();
                    })
      == 0)
    return fail(errc::not_found, "no such volume waits for its removal");
  store(place);
  return {};
}

status cluster_applier::on(const cluster::RetainedReported& what) {
  if (auto known = find_present_agent(state_, what.agent_id()); !known)
    return std::move(known.error());
  auto& place = agent(what.agent_id());
  place.retained.assign(what.volumes().begin(), what.volumes().end());
  store(place);
  return {};
}

status cluster_applier::on(const session::ChangeMachines& what) {
  auto after = state_.schedule_.after(what);
  if (!after)
    return std::move(after.error());
  state_.schedule_ = std::move(*after);
  const std::string key{state_keys::machines};
  if (state_.schedule_.empty())
    changes_.erase(key);
  else
    changes_.put(key, stable_bytes(state_.schedule_.list()));
  return {};
}

} // namespace agora
