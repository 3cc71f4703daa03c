// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/rules/operation_rules.hpp"

#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"
#include "storage/cluster/record_links.hpp"
#include "storage/cluster/rules/cluster_rules.hpp"
#include "storage/cluster/rules/growth_room.hpp"
#include "storage/cluster/rules/role_rules.hpp"
#include "storage/cluster/transfers/transfer_rules.hpp"

#include <algorithm>

namespace agora {

namespace {

size_t count_volumes_like(const std::vector<resource_tag>& volumes,
                          const resource_tag& like) {
  return static_cast<size_t>(
    std::ranges::count_if(volumes, [&](const resource_tag& one) {
      return one.role() == like.role() && one.volume()->id == like.volume()->id;
    }));
}

size_t wire_bytes_of(const resources& what) {
  size_t bytes = 0;
  for (const auto& part : resources_to_wire(what))
    bytes += part.ByteSizeLong();
  return bytes;
}

/// The parts of `total` under the tags that `step` names.
resources touched_by(const conversion& step, const resources& total) {
  std::vector<resource_tag> tags;
  for (const auto* side : {&step.consumed, &step.converted})
    side->for_each_part(
      [&](std::string_view, const resource_value&, const resource_tag& tag) {
        if (tags.empty() || tags.back() != tag)
          tags.push_back(tag);
      });
  return total.filtered([&](const resource_tag& tag) {
    return std::ranges::find(tags, tag) != tags.end();
  });
}

bool has_ranges_or_sets(const resources& what) {
  auto found = false;
  what.for_each_part(
    [&](std::string_view, const resource_value& value, const resource_tag&) {
      found = found || !std::holds_alternative<scalar_amount>(value);
    });
  return found;
}

/// With a second volume of one name, an app could start without its data.
status check_named_volumes(const cluster_state& state,
                           const agent_record& place, const conversion& step) {
  if (!state.supports(feature::named_volumes))
    return has_shared_volume(step.consumed) && has_shared_volume(step.converted)
             ? not_upgraded(feature::named_volumes)
             : status{};
  status bad;
  for (const auto& tag : volumes_of(step.converted))
    if (auto name = volume_name_of(tag); !name.empty())
      state.for_each_agent([&](const agent_record& other) {
        if (&other != &place && other.state != cluster::AGENT_GONE
            && other.total.has_reservations()
            && !find_named_volume(other.total, tag.role(), name).empty())
          bad = fail(errc::conflict,
                     "volume " + name + " exists on agent " + other.id.text());
        return !bad;
      });
  return bad;
}

status apply_change(const cluster_state& state,
                    const v1::Offer::Operation& operation,
                    const conversion& step, agent_conversion& done) {
  if (operation.type() != v1::Offer::Operation::GROW_VOLUME)
    return done.apply(step);
  if (state.supports(feature::volume_growth))
    return done.grow(step);
  auto tag = volumes_of(step.consumed).front();
  if (tag.is_shared() && volume_name_of(tag).empty())
    return not_upgraded(feature::volume_growth);
  return done.apply(step);
}

} // namespace

agent_conversion::agent_conversion(const agent_record& agent,
                                   const cluster_limits& limits)
  : agent_(agent),
    limits_(limits),
    total_(agent.total),
    bytes_(wire_bytes_of(total_)) {
  auto held = held_by(agent);
  held_ = held ? std::move(*held) : total_;
}

status agent_conversion::check_unused(const resources& consumed) const {
  auto is_in_volume = [&](const resource_tag& volume) {
    auto disk = consumed.filtered([&](const resource_tag& tag) {
      return tag == volume.with_volume({});
    });
    return disk.disk() > scalar_amount{}
           && !total_.contains(
             *resources::of("disk", disk.disk(), volume.with_volume({})));
  };
  if (!total_.contains(consumed))
    for (const auto& tag : volumes_of(total_))
      if (is_in_volume(tag))
        return fail(errc::conflict,
                    describe_shortfall(consumed, total_, "needed") + "; volume "
                      + tag.volume()->id
                      + " has some of it, until it is destroyed");
  if (!total_.contains(consumed))
    return fail(errc::invalid_resources,
                "agent " + agent_.id.text() + " does not have that: "
                  + describe_shortfall(consumed, total_, "needed"));
  for (const auto& tag : volumes_of(consumed))
    if (auto users
        = users_of(agent_, *resources::of("disk", tag.volume()->size, tag));
        !users.empty())
      return fail(errc::conflict,
                  "volume " + tag.volume()->id + " is mounted by "
                    + users.front()
                    + "; to shrink or destroy it, stop that first");
  if (auto unused = total_.minus_saturated(held_); !unused.contains(consumed))
    return fail(errc::conflict,
                "tasks on agent " + agent_.id.text() + " use it: "
                  + describe_shortfall(consumed, unused, "needed"));
  return {};
}

status agent_conversion::check_volume_id(const resource_tag& created,
                                         const resources& total) const {
  const auto& id = created.volume()->id;
  auto name = "volume " + id + " of role " + std::string{created.role()};
  if (count_volumes_like(volumes_of(total), created) > 1)
    return fail(errc::already_exists, name + " exists on this agent already");
  // The removal of the old data must not hit the new volume.
  if (count_volumes_like(destroyed_, created) > 0
      || std::ranges::any_of(agent_.destroyed, [&](const auto& old) {
           return old.role() == created.role() && old.id() == id;
         }))
    return fail(errc::already_exists,
                name
                  + " was destroyed, and the agent has yet to remove its data");
  return {};
}

status agent_conversion::apply(const conversion& step) {
  // The tasks' records still have the old size, so it would look unused.
  for (const auto& growth : grown_)
    if (step.consumed.contains(growth.converted)
        && !users_of(agent_, growth.consumed).empty())
      return fail(errc::conflict, "a volume that has grown is still mounted");
  if (auto err = check_unused(step.consumed))
    return err;
  return convert(step);
}

status agent_conversion::grow(const conversion& step) {
  auto tag = volumes_of(step.consumed).front();
  auto volume = sized_volume(tag, tag.volume()->size);
  if (!total_.contains(volume))
    return check_unused(volume);
  if (auto err = check_unused(step.consumed.minus_saturated(volume)))
    return err;
  if (auto err = convert(step))
    return err;
  if (auto again = std::ranges::find(grown_, volume, &conversion::converted);
      again != grown_.end())
    again->converted = step.converted;
  else
    grown_.push_back({std::move(volume), step.converted});
  return {};
}

status agent_conversion::convert(const conversion& step) {
  auto after = total_;
  after -= step.consumed;
  if (auto err = after.add(step.converted))
    return fail(errc::already_exists, text_of(err));
  auto created = volumes_of(step.converted);
  for (const auto& tag : created)
    if (auto err = check_volume_id(tag, after))
      return err;
  auto bytes = bytes_ + wire_bytes_of(touched_by(step, after))
               - wire_bytes_of(touched_by(step, total_));
  // Destroyed volumes count until they are removed, which bounds their list.
  auto parts = after.size() + agent_.destroyed.size() + destroyed_.size();
  if ((parts > limits_.agent_parts
       && (after.size() > total_.size() || !created.empty()))
      || after.size() > resources::names_limit
      || bytes > std::max(limits_.agent_parts_bytes, bytes_))
    return fail(errc::limit_reached,
                "agent " + agent_.id.text()
                  + " has as many reservations and volumes as it can hold");
  // A record that could not be read again would stop every master.
  // Only ranges and sets have limits that span parts.
  if (auto readable = resources_from_wire(resources_to_wire(converted_part(
        has_ranges_or_sets(step.consumed) ? after : touched_by(step, after))));
      !readable)
    return std::move(readable.error());
  for (const auto& tag : volumes_of(step.consumed))
    if (count_volumes_like(created, tag) == 0)
      destroyed_.push_back(tag);
  total_ = std::move(after);
  bytes_ = bytes;
  return {};
}

result<const agent_record*> find_present_agent(const cluster_state& state,
                                               const v1::AgentID& id) {
  const auto* agent = state.find_agent(id_of<agent_id>(id));
  if (agent == nullptr)
    return fail(errc::not_found, "agent " + id.value() + " is not known");
  if (agent->state == cluster::AGENT_GONE)
    return fail(errc::conflict, "agent " + id.value() + " is gone");
  return agent;
}

result<agent_conversion>
plan_resource_change(const cluster_state& state,
                     const session::ChangeResources& change) {
  auto agent = find_present_agent(state, change.agent_id());
  if (!agent)
    return std::move(agent.error());
  if (change.operations().empty()
      || change.operations_size() > operations_per_entry)
    return fail(errc::invalid_argument, "a change has 1 to "
                                          + std::to_string(operations_per_entry)
                                          + " operations");
  if (auto err = check_growth_room(state, **agent, change))
    return err;
  agent_conversion done{**agent, state.limits()};
  for (const auto& operation : change.operations()) {
    if (operation.has_id())
      return fail(errc::invalid_argument,
                  "only a framework's operation has an id");
    if (moves_volumes(operation))
      return fail(errc::invalid_argument,
                  "only a framework retains and restores volumes");
    auto step = conversion_of(operation);
    if (auto err = step ? apply_change(state, operation, *step, done)
                        : std::move(step.error()))
      return err;
    for (const auto* side : {&step->consumed, &step->converted})
      if (auto err = check_no_transfer(state, (*agent)->id, *side))
        return err;
    if (auto err = check_named_volumes(state, **agent, *step))
      return err;
  }
  if (auto err
      = check_reserved_within_limits(state, (*agent)->total, done.total()))
    return err;
  return done;
}

status check_operation_id(const cluster_state& state,
                          const framework_record& framework,
                          const std::string& id, size_t pending) {
  if (auto err = check_object_id("operation id", id))
    return err;
  if (framework.operations.contains(id))
    return fail(errc::already_exists,
                "operation " + id + " exists, and is not acknowledged");
  if (framework.operations.size() + pending >= state.limits().operations)
    return fail(errc::limit_reached,
                "the framework has " + std::to_string(state.limits().operations)
                  + " operations to acknowledge");
  return {};
}

status check_maintenance(const cluster_state& state,
                         const session::SetMaintenance& change) {
  constexpr int64_t year_ns = int64_t{365} * 86'400 * 1'000'000'000;
  auto agent = find_present_agent(state, change.agent_id());
  if (!agent)
    return std::move(agent.error());
  if ((*agent)->has_drain()
      && change.mode() == session::SetMaintenance::DEACTIVATED)
    return fail(
      errc::conflict,
      "agent " + change.agent_id().value()
        + " is being drained, or is drained; reactivate it to cancel that");
  for (auto span :
       {change.deadline_ns(), change.drain().max_grace_period().nanoseconds()})
    if (span < 0 || span > year_ns)
      return fail(errc::invalid_argument,
                  "the deadline and the grace period must be from 0 to a year");
  return {};
}

} // namespace agora
