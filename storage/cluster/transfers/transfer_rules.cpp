// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/transfers/transfer_rules.hpp"

#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/rules/role_rules.hpp"

#include <algorithm>

namespace agora {

using cluster::Transfer;

namespace {

/// It is stored, so it never changes.
constexpr auto held_room_label = "agora/transfer";

status busy_with(const transfer_record& transfer, const resource_tag& volume) {
  return fail(errc::conflict,
              "volume " + volume.volume()->id + " is being "
                + (transfer.stored.restores() ? "restored" : "moved")
                + "; see `agora volumes`");
}

bool has_movable(const cluster_state& state, const resources& what) {
  return std::ranges::any_of(volumes_of(what), [&](const auto& volume) {
    return is_movable(state, volume);
  });
}

std::vector<resource_tag>
volumes_named_by(const cluster::TasksAccepted& accepted) {
  std::vector<resource_tag> all;
  auto add = [&](const std::vector<resource_tag>& more) {
    all.insert(all.end(), more.begin(), more.end());
  };
  for (const auto& operation : accepted.operations())
    if (auto step = conversion_of(operation)) {
      add(volumes_of(step->consumed));
      add(volumes_of(step->converted));
    }
  for (const auto& launch : accepted.launches()) {
    add(volumes_in(launch.group_executor().resources()));
    for (const auto& task : launch.tasks()) {
      add(volumes_in(task.resources()));
      add(volumes_in(task.executor_resources()));
    }
  }
  return all;
}

/// Those that are resized or retained. A restore could then not return to the
/// old data, and a deleted app would keep half a dump.
std::vector<resource_tag>
volumes_changed_by(const cluster::TasksAccepted& accepted) {
  std::vector<resource_tag> all;
  for (const auto& operation : accepted.operations())
    if (auto step = conversion_of(operation);
        step && operation.type() != v1::Offer::Operation::DESTROY)
      std::ranges::copy(volumes_of(step->consumed), std::back_inserter(all));
  return all;
}

} // namespace

result<transfer_record> transfer_record::of(const Transfer& stored) {
  auto from = resources_from_wire(stored.from());
  auto to = resources_from_wire(stored.to());
  for (const auto* side : {&from, &to})
    if (!*side || volumes_of(**side).empty()
        || converted_part(**side) != **side)
      return fail(errc::invalid_resources,
                  "a transfer needs reservations with volumes");
  return transfer_record{stored, agent_id{stored.source()},
                         agent_id{stored.target()}, std::move(*from),
                         std::move(*to)};
}

bool transfer_record::has_volume(std::string_view role,
                                 std::string_view id) const {
  return role == stored.role()
         && std::ranges::any_of(volumes_of(from), [&](const auto& tag) {
              return tag.volume()->id == id;
            });
}

bool has_switched(const Transfer& transfer) {
  return transfer.phase() >= Transfer::SWITCHED && !transfer.has_failure();
}

bool can_undo(const cluster_state& state, const transfer_record& transfer) {
  if (transfer.phase() < Transfer::SWITCHED)
    return true;
  const auto* source = state.find_agent(transfer.source);
  auto is_untouched = transfer.phase() <= Transfer::PLACED
                      && !transfer.stored.launched()
                      && transfer.source != transfer.target;
  // A restored log may have lost a launch.
  return (is_untouched || awaits_proof(transfer.stored))
         && transfer.stored.generation() == state.current_epoch().generation
         && source != nullptr && source->state != cluster::AGENT_GONE;
}

resources volume_parts(const resources& what) {
  return what.filtered([](const resource_tag& tag) {
    return tag.volume() != nullptr;
  });
}

resources reservations_with(const resources& total, const resources& volumes) {
  return total.filtered([all = volumes_of(volumes)](const resource_tag& tag) {
    return std::ranges::any_of(all, [&](const resource_tag& volume) {
      const auto& labels = volume.reservations().back().labels;
      return tag == volume
             || (tag.role() == volume.role() && !labels.empty()
                 && tag.reservations().back().labels == labels);
    });
  });
}

std::vector<const task_record*> tasks_using(const agent_record& agent,
                                            const resources& parts) {
  std::vector<const task_record*> users;
  for (const auto* task : agent.tasks) {
    auto executor
      = agent.executors.find({task->framework->id, task->executor_name()});
    if (!task->terminal()
        && (!task->amount.intersected(parts).empty()
            || (executor != agent.executors.end()
                && !executor->second.amount.intersected(parts).empty())))
      users.push_back(task);
  }
  return users;
}

bool is_in_use(const agent_record& agent, const resources& parts) {
  return !tasks_using(agent, parts).empty()
         || std::ranges::any_of(agent.executors, [&](const auto& entry) {
              return !entry.second.amount.intersected(parts).empty();
            });
}

const framework_record* mover_of(const cluster_state& state,
                                 const resource_tag& volume) {
  for (const auto& [key, value] : volume.reservations().back().labels)
    if (const auto* owner
        = state.find_framework(framework_id{value.value_or("")});
        owner != nullptr && !owner->has_ended()
        && is_capable(owner->info, v1::FrameworkInfo::Capability::VOLUME_MOVES))
      return owner;
  return nullptr;
}

bool is_movable(const cluster_state& state, const resource_tag& volume) {
  return is_for_named_volume(volume) || mover_of(state, volume) != nullptr;
}

bool is_spared(const cluster_state& state, const task_record& task) {
  const auto& agent = *task.agent;
  // Some tasks of a pod hold only the cpus of its reservation.
  return agent.maintenance && agent.maintenance->moves_volumes()
         && !task.amount
               .filtered([&](const resource_tag& tag) {
                 return tag.is_reserved() && is_movable(state, tag);
               })
               .empty();
}

bool awaits_moves(const cluster_state& state, const agent_record& agent) {
  // Any drain waits for a move, or the machine could be removed during its
  // copy.
  return (agent.maintenance && agent.maintenance->moves_volumes()
          && has_movable(state, agent.total))
         || std::ranges::any_of(state.transfers(), [&](const auto& entry) {
              return entry.second.source == agent.id
                     && entry.second.phase() != Transfer::UNDOING;
            });
}

resources copied_part(const Transfer& transfer, const resources& parts) {
  return parts.filtered([&](const resource_tag& tag) {
    return tag.volume() == nullptr
           || (!transfer.has_revives()
               && std::ranges::count(transfer.without_data(), tag.volume()->id)
                    == 0);
  });
}

bool is_held_room(const resource_tag& tag) {
  return tag.is_reserved() && tag.reservations().back().labels.size() == 1
         && tag.reservations().back().labels[0].first == held_room_label;
}

resources as_held_room(const Transfer& transfer, const resources& parts) {
  return *as_released(parts).retagged([&](const resource_tag& tag) {
    return tag.refined(
      {transfer.role(), false, {}, {{held_room_label, transfer.id()}}});
  });
}

resources as_released(const resources& parts) {
  return *parts.retagged([](const resource_tag& tag) {
    return tag.truncated(tag.reservations().size() - 1);
  });
}

resources charged_part(const resources& total) {
  auto charged = total;
  total.for_each_part([&](std::string_view name, const resource_value& value,
                          const resource_tag& tag) {
    if (is_held_room(tag) && name != "disk")
      charged -= *resources::of(name, value, tag);
  });
  return charged;
}

bool fences(const transfer_record& transfer, const agent_id& agent) {
  auto is_source = agent == transfer.source;
  auto is_target = agent == transfer.target;
  // The old data is not back in its place before the agent says so.
  if (transfer.stored.proof() != Transfer::NONE && transfer.stored.has_failure()
      && transfer.is_open() && is_target)
    return true;
  switch (transfer.phase()) {
    case Transfer::FILLING:
    case Transfer::UNDOING:
      return is_target && !is_source;
    case Transfer::PLACED:
    case Transfer::RETIRING:
      return is_source && !is_target;
    default:
      return transfer.is_open() && (is_source || is_target);
  }
}

bool is_fenced(const cluster_state& state, const agent_id& agent,
               std::string_view role, std::string_view id) {
  return std::ranges::any_of(state.transfers(), [&](const auto& entry) {
    return fences(entry.second, agent) && entry.second.has_volume(role, id);
  });
}

status check_fences(const cluster_state& state,
                    const cluster::TasksAccepted& accepted) {
  for (const auto& [id, transfer] : state.transfers()) {
    auto is_closed = fences(transfer, id_of<agent_id>(accepted.agent_id()));
    if (is_closed || awaits_proof(transfer.stored))
      for (const auto& tag : is_closed ? volumes_named_by(accepted)
                                       : volumes_changed_by(accepted))
        if (transfer.has_volume(tag.role(), tag.volume()->id))
          return busy_with(transfer, tag);
  }
  return {};
}

status check_no_transfer(const cluster_state& state, const agent_id& agent,
                         const resources& parts) {
  if (state.supports(feature::transfers)
      && !parts.filtered(is_held_room).empty())
    return fail(
      errc::conflict,
      "the label agora/transfer is for moves and restores of volumes");
  for (const auto& [id, transfer] : state.transfers()) {
    // At the end, only the agent that cleans up is concerned.
    auto as_source
      = agent == transfer.source && transfer.phase() != Transfer::UNDOING;
    auto as_target
      = agent == transfer.target && transfer.phase() != Transfer::RETIRING;
    for (const auto& tag : volumes_of(parts))
      if ((as_source || as_target)
          && transfer.has_volume(tag.role(), tag.volume()->id))
        return busy_with(transfer, tag);
  }
  return {};
}

status transfer_starts::add(const Transfer& transfer) {
  auto made = transfer_record::of(transfer);
  if (!made)
    return made.error();
  const auto* source = state_.find_agent(made->source);
  const auto* target = state_.find_agent(made->target);
  auto volumes = volume_parts(made->from);
  if (source == nullptr || target == nullptr || !target->counted()
      || !source->total.contains(volumes)
      || state_.find_transfer(transfer.id()) != nullptr)
    return fail(errc::conflict,
                "the volumes or their agents have changed; try again");
  if (state_.transfers().size() + added_.size() >= open_transfers_limit)
    return fail(errc::limit_reached,
                "at most " + std::to_string(open_transfers_limit)
                  + " moves and restores can be open at once");
  for (const auto* agent : {source, target})
    if (auto err = check_no_transfer(state_, agent->id, volumes))
      return err;
  // A mount disk that is restored in place has both copies.
  auto copied
    = copied_part(transfer, made->to).filtered([&](const resource_tag& tag) {
        return source != target || !tag.is_mount_disk();
      });
  auto room = as_held_room(transfer, source != target ? made->to : copied);
  auto done
    = targets_.try_emplace(target->id, *target, state_.limits()).first->second;
  if (auto err = done.apply({as_released(room), room}))
    return err;
  // What would fail at the switch must fail before the app is stopped.
  if (source != target)
    if (auto err = agent_conversion{done}.apply({room, made->to}))
      return err;
  targets_.erase(target->id);
  targets_.emplace(target->id, std::move(done));
  charged_ += charged_part(as_held_room(transfer, copied));
  added_.emplace(transfer.id(), std::move(*made));
  return {};
}

status transfer_starts::check_quota() const {
  if (auto err = check_reserved_within_limits(state_, {}, charged_))
    return fail(code_of(err),
                text_of(err) + ", because both copies of a volume count");
  return {};
}

const resources& transfer_starts::total_of(const agent_record& agent) const {
  auto found = targets_.find(agent.id);
  return found != targets_.end() ? found->second.total() : agent.total;
}

} // namespace agora
