// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/transfers/target_planner.hpp"

#include "actors/master/announcements/agent_features.hpp"
#include "actors/master/transfers/transfer_handler.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"
#include "runtime/validation/agent_needs.hpp"
#include "runtime/validation/volume_work.hpp"
#include "storage/cluster/transfers/transfer_rules.hpp"
#include "storage/cluster/volume_data.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora {

namespace {

using wanted_transfer = volume::SetTransfer::Wanted;

/// A refusal gives no further agent's reason once it is this long.
constexpr size_t target_reasons_bytes = 1000;

resources volumes_wanted(const resources& total,
                         const wanted_transfer& wanted) {
  return total.filtered([&](const resource_tag& tag) {
    return tag.volume() != nullptr && tag.role() == wanted.role()
           && std::ranges::count(wanted.volumes(), tag.volume()->id) > 0;
  });
}

result<const agent_record*> find_source(const cluster_state& state,
                                        const wanted_transfer& wanted) {
  if (wanted.volumes().empty())
    return fail(errc::invalid_argument, "volumes is empty");
  std::vector<const agent_record*> found;
  state.for_each_agent([&](const agent_record& agent) {
    if ((wanted.source().empty() || wanted.source() == agent.id.text())
        && std::ssize(volumes_wanted(agent.total, wanted))
             == wanted.volumes_size())
      found.push_back(&agent);
    return true;
  });
  if (found.size() == 1)
    return found[0];
  auto what = "volume " + wanted.volumes(0) + " of role " + wanted.role()
              + (wanted.volumes_size() > 1 ? " with the others" : "");
  return found.empty() ? fail(errc::not_found, "no agent has " + what)
                       : fail(errc::conflict, "several agents have " + what);
}

bool is_leaving(const transfer_table& transfers, const agent_record& source,
                const resources& volumes) {
  return std::ranges::any_of(transfers, [&](const auto& entry) {
    const auto& one = entry.second;
    return one.source == source.id && one.target != source.id
           && one.phase() < cluster::Transfer::SWITCHED
           && one.from.contains(volumes);
  });
}

/// The smallest disk in `free` of the same kind and profile. The same root
/// comes first, because a definition may ask for it. Empty if none has room.
resource_tag find_disk_like(const disk_source& like, scalar_amount size,
                            const resources& free) {
  std::map<std::pair<bool, int64_t>, resource_tag> fitting;
  free.for_each_part([&](std::string_view, const resource_value& value,
                         const resource_tag& disk) {
    const auto* other = disk.source();
    if (other == nullptr || other->type != like.type
        || other->profile != like.profile)
      return;
    if (auto room = std::get<scalar_amount>(value); room >= size)
      fitting.try_emplace({other->root != like.root, room.milli()}, disk);
  });
  return fitting.empty() ? resource_tag{} : fitting.begin()->second;
}

/// One part of a reservation, taken out of `free`, which is unreserved.
result<resources> take_like(std::string_view name, resource_value value,
                            const resource_tag& tag, resources& free) {
  resource_tag origin;
  if (const auto* disk = tag.source()) {
    origin = find_disk_like(*disk, std::get<scalar_amount>(value), free);
    if (origin.empty())
      return fail(errc::conflict,
                  "it has no room on a disk like " + to_string(*disk));
  }
  if (origin.is_mount_disk())
    value = origin.source()->size;
  if (name == "ports")
    value = std::get<ranges>(value).intersected(free.ports());
  auto taken = *resources::of(name, value, origin);
  if (auto lacking = free.subtract(taken))
    return fail(errc::conflict, "it has no room for " + to_string(taken));
  auto made = origin.refined(tag.reservations().back());
  if (tag.volume() != nullptr) {
    auto volume = *tag.volume();
    volume.size = taken.disk();
    made = made.with_volume(std::move(volume));
  }
  return taken.empty() ? taken : resources::of(name, std::move(value), made);
}

/// A new identity that still names the last few from which its data came.
std::string successor_of(const std::string& lost, const std::string& transfer,
                         const wanted_transfer& wanted) {
  // Losses with no backup between them must not push the backup's one out.
  constexpr size_t last_whole_start = 47 - 16;
  auto source = lost;
  for (const auto& id : wanted.backed_up_ids())
    if (auto at = backup_jobs::find_identity(lost, id);
        at != std::string::npos && at > last_whole_start)
      source = lost.substr(at);
  return fmt::format("{:016x}-{:.47}",
                     std::hash<std::string>{}(transfer + lost), source);
}

class target_planner {
public:
  target_planner(const master_context& context,
                 const volume::SetTransfer& request, int64_t& next_id)
    : context_(context), request_(request), next_id_(next_id) {
  }

  result<volume::TransferList> plan() {
    if (auto bad = request_.has_drain() ? add_drained() : add_wanted())
      return bad;
    if (auto bad = starts_.check_quota())
      return bad;
    return std::move(list_);
  }

private:
  /// What one transfer takes, and what its users need of the target.
  struct unit {
    const agent_record& source;
    /// The volumes that were asked for, and all that must stay with them.
    resources volumes;
    resources parts;
    cluster::Transfer transfer = {};
    std::vector<const wanted_transfer*> wishes = {};
    agent_needs needs = {};
    /// What the users have outside the reservations.
    resources besides = {};
  };

  status add_wanted() {
    for (const auto& wanted : request_.start()) {
      auto source = find_source(state_, wanted);
      if (!source)
        return source.error();
      if (auto bad = add(**source, volumes_wanted((*source)->total, wanted),
                         wanted.restores()))
        return bad;
    }
    return {};
  }

  [[nodiscard]] bool must_stay(const agent_record& source,
                               const resources& volume) const {
    return std::ranges::any_of(request_.start(), [&](const auto& wanted) {
      return wanted.targets_size() == 1 && wanted.targets(0) == source.id.text()
             && !volumes_wanted(volume, wanted).empty();
    });
  }

  status add_drained() {
    const auto& source
      = *state_.find_agent(id_of<agent_id>(request_.drain().agent_id()));
    for (const auto& tag : volumes_of(source.total)) {
      auto volume = *resources::of("disk", tag.volume()->size, tag);
      if (!is_movable(state_, tag))
        list_.add_warnings("volume " + tag.volume()->id
                           + " stays, because its framework cannot follow it");
      else if (is_leaving(state_.transfers(), source, volume))
        continue;
      else if (must_stay(source, volume))
        list_.add_warnings(
          "volume " + tag.volume()->id
          + " stays, because constraints allow no other agent");
      else if (auto bad = add(source, volume, false))
        return bad;
    }
    if (!list_.warnings().empty() && request_.drain().drain().mark_gone())
      return fail(errc::conflict,
                  list_.warnings(0) + "; it would be lost with the agent");
    return {};
  }

  status add(const agent_record& source, const resources& volumes,
             bool restores) {
    if (is_leaving(starts_.added(), source, volumes))
      return {};
    auto first = volumes_of(volumes).front();
    unit one{source, volumes, together_with(source, volumes)};
    one.transfer.set_id(std::to_string(next_id_++));
    one.transfer.set_restores(restores);
    one.transfer.set_role(std::string{first.role()});
    one.transfer.set_source(source.id.text());
    one.transfer.set_deadline_ns(request_.has_drain()
                                   ? request_.drain().deadline_ns()
                                   : request_.deadline_ns());
    auto bad = complete(one);
    if (!bad)
      bad = place(one);
    if (!bad)
      return {};
    auto name = volume_name_of(first);
    return fail(code_of(bad),
                (restores ? "cannot restore volume " : "cannot move volume ")
                  + (name.empty() ? first.volume()->id : name) + ": "
                  + text_of(bad));
  }

  /// A task can only start where all of its volumes are.
  resources together_with(const agent_record& source, resources parts) const {
    for (resources before; before != parts;) {
      before = parts;
      for (const auto* task : tasks_using(source, before))
        parts += volume_parts(task->amount).minus_saturated(parts);
      for (const auto& wanted : request_.start())
        if (auto more = volumes_wanted(source.total, wanted);
            !more.intersected(parts).empty())
          parts += more.minus_saturated(parts);
      parts = reservations_with(source.total, parts);
    }
    return parts;
  }

  status complete(unit& one) const {
    auto& made = one.transfer;
    for (const auto& tag : volumes_of(one.parts)) {
      if (!is_movable(state_, tag))
        return fail(errc::conflict,
                    "its framework lacks the capability VOLUME_MOVES");
      if (tag.role() != made.role())
        return fail(errc::conflict,
                    "it is used together with a volume of another role");
      if (const auto* mover = mover_of(state_, tag))
        made.set_framework_id(mover->id.text());
    }
    for (const auto& wanted : request_.start())
      if (!volumes_wanted(one.parts, wanted).empty())
        one.wishes.push_back(&wanted);
    for (const auto* task : tasks_using(one.source, one.parts)) {
      v1::TaskInfo info;
      info.ParseFromString(task->task_info);
      one.needs.add_container(info.container());
      one.besides.add_scalars(task->amount.unreserved());
    }
    if (auto bad = check_able(one.source, made))
      return fail(code_of(bad),
                  "its agent " + one.source.hostname + ": " + text_of(bad));
    if (auto bad = check_no_transfer(state_, one.source.id, one.parts))
      return bad;
    if (auto bad = describe_data(one))
      return bad;
    auto copied = copied_part(
      made, volume_parts(made.restores() ? one.volumes : one.parts));
    return copied.empty()
             ? status{}
             : context_.disk_quota.check_volumes(
               state_, {one.source.id, made.role(), {}, copied.disk().milli()});
  }

  /// Says which data the volumes have, and which they will have.
  status describe_data(unit& one) const {
    auto& made = one.transfer;
    const auto& wanted = made.restores() ? request_.start(0)
                                         : wanted_transfer::default_instance();
    for (const auto& tag :
         volumes_of(made.restores() ? one.volumes : one.parts)) {
      const auto& id = tag.volume()->id;
      const auto* data = find_volume_data(one.source, tag);
      auto is_missing
        = data == nullptr || context_.transfers->awaits_data(one.source, tag);
      if (wanted.empties() && !is_missing)
        return fail(errc::conflict, "it has its data");
      if (is_missing && made.restores())
        made.add_without_data(id);
      // A move must not make the empty stand-in of lost data pass for it.
      if (data != nullptr && data->has_data_id() && !wanted.is_copy()
          && !wanted.empties() && (made.restores() || !is_missing))
        (*made.mutable_data_ids())[id]
          = data->has_lost() ? successor_of(data->data_id(), made.id(), wanted)
                             : data->data_id();
    }
    if (wanted.empties())
      made.set_empties(true);
    if (wanted.has_undoes())
      made.set_revives(wanted.undoes());
    if (wanted.has_proof()) {
      made.set_proof(wanted.proof());
      made.set_proof_ns(wanted.proof_ns());
    }
    return {};
  }

  status check_able(const agent_record& agent,
                    const cluster::Transfer& transfer) const {
    if (!context_.agents.attached(agent.id))
      return fail(errc::conflict, "it is not connected");
    if (!transfer.restores()
        && !context_.agents.of(agent.id).has_feature("rsync"))
      return fail(errc::conflict,
                  "it lacks rsync; install that and restart the agent");
    return {};
  }

  status place(const unit& one) {
    std::multimap<int64_t, const agent_record*, std::greater<>> ranked;
    state_.for_each_agent([&](const agent_record& agent) {
      auto allows = [&](const wanted_transfer* wanted) {
        return wanted->targets().empty()
               || std::ranges::count(wanted->targets(), agent.id.text()) > 0;
      };
      auto stays = &agent == &one.source;
      if (agent.state != cluster::AGENT_GONE
          && (!stays || one.transfer.restores())
          && std::ranges::all_of(one.wishes, allows))
        ranked.emplace(stays ? INT64_MAX : free_on(agent).disk().milli(),
                       &agent);
      return true;
    });
    std::string reasons;
    for (const auto& [room, target] : ranked) {
      auto bad = try_target(one, *target);
      if (!bad)
        return {};
      if (reasons.size() < target_reasons_bytes)
        reasons += "; " + target->id.text() + " on " + target->hostname + ": "
                   + text_of(bad);
    }
    return fail(errc::conflict, ranked.empty()
                                  ? "no other agent may take it"
                                  : "no agent can take it" + reasons);
  }

  status try_target(const unit& one, const agent_record& target) {
    auto made = one.transfer;
    if (auto bad = check_able(target, made))
      return bad;
    if (target.maintenance || !context_.agents.of(target.id).problem.empty()
        || context_.agents.shrinking.contains(target.id)
        || state_.schedule().is_down(target.hostname))
      return fail(errc::conflict, "it takes no new tasks");
    auto stays = &target == &one.source;
    if (made.restores() && !stays && volume_parts(one.parts) != one.volumes)
      return fail(errc::conflict,
                  "other volumes would have to go there too; move them first");
    auto parts = stays ? one.volumes : fit(one, target);
    if (!parts)
      return parts.error();
    made.set_target(target.id.text());
    *made.mutable_from() = resources_to_wire(stays ? one.volumes : one.parts);
    *made.mutable_to() = resources_to_wire(*parts);
    if (auto bad = starts_.add(made))
      return bad;
    promised_[target.id] += one.besides;
    *list_.add_transfers()->mutable_transfer() = std::move(made);
    return {};
  }

  result<resources> fit(const unit& one, const agent_record& target) {
    const auto& role = one.transfer.role();
    if (is_barred(context_, target.id, role))
      return fail(errc::conflict, "it cannot confine the tenant's tasks");
    if (auto unmet
        = one.needs.unmet_by(features_of(context_, target.id, {}, role));
        !unmet.empty())
      return fail(errc::conflict, unmet[0]);
    auto free = free_on(target);
    for (const auto* wanted : one.wishes)
      for (auto port : wanted->ports())
        if (!free.ports().contains(port))
          return fail(errc::conflict,
                      "port " + std::to_string(port) + " is not free");
    resources made;
    status bad;
    one.parts.for_each_part([&](auto name, const auto& value, const auto& tag) {
      if (auto part = take_like(name, value, tag, free); !bad)
        bad = part ? made.add(*part) : part.error();
    });
    if (bad)
      return bad;
    if (!free.contains(one.besides))
      return fail(errc::conflict, "it has no room for the volume's users: "
                                    + to_string(one.besides));
    return made;
  }

  resources free_on(const agent_record& agent) {
    const auto& failed = context_.agents.of(agent.id).disk_problems;
    return starts_.total_of(agent)
      .minus_saturated(agent.used)
      .minus_saturated(context_.overlay.pending({}, agent.id).amount)
      .minus_saturated(promised_[agent.id])
      .filtered([&](const resource_tag& tag) {
        return !tag.is_reserved()
               && (tag.source() == nullptr
                   || !failed.contains(tag.source()->root));
      });
  }

  const master_context& context_;
  const cluster_state& state_ = context_.state;
  const volume::SetTransfer& request_;
  int64_t& next_id_;
  transfer_starts starts_{state_};
  /// To the users of the volumes that are planned so far.
  std::map<agent_id, resources> promised_;
  volume::TransferList list_;
};

} // namespace

result<volume::TransferList> plan_transfers(const master_context& context,
                                            const volume::SetTransfer& request,
                                            int64_t& next_id) {
  return target_planner{context, request, next_id}.plan();
}

} // namespace agora
