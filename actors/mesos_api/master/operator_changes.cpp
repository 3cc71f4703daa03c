// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/operator_changes.hpp"

#include "runtime/resources/resource_operations.hpp"

#include <algorithm>
#include <mutex>

namespace agora::mesos {

namespace {

using session::ToolRequest;
using v1::master::Call;

/// Mesos answers 400 where Agora's error is one of `as_bad_request`.
answer outcome_of(const status& error, int success,
                  std::initializer_list<errc> as_bad_request) {
  if (!error)
    return http_response{success};
  if (std::ranges::count(as_bad_request, code_of(error)) > 0)
    return text_response(400, text_of(error));
  return error;
}

status send_change(master_reader& master, ToolRequest request) {
  auto response = master.ask(std::move(request));
  return response ? status{} : std::move(response.error());
}

answer change_resources(const Call& call, master_reader& master) {
  using wire = v1::Offer::Operation;
  ToolRequest request;
  auto& change = *request.mutable_change_resources();
  auto operation = [&](wire::Type type, const auto& content) -> wire& {
    *change.mutable_agent_id() = content.agent_id();
    auto& added = *change.add_operations();
    added.set_type(type);
    return added;
  };
  if (call.type() == Call::RESERVE_RESOURCES) {
    auto& reserve
      = *operation(wire::RESERVE, call.reserve_resources()).mutable_reserve();
    *reserve.mutable_resources() = call.reserve_resources().resources();
    *reserve.mutable_source() = call.reserve_resources().source();
  } else if (call.type() == Call::UNRESERVE_RESOURCES) {
    *operation(wire::UNRESERVE, call.unreserve_resources())
       .mutable_unreserve()
       ->mutable_resources()
      = call.unreserve_resources().resources();
  } else if (call.type() == Call::CREATE_VOLUMES) {
    *operation(wire::CREATE, call.create_volumes())
       .mutable_create()
       ->mutable_volumes()
      = call.create_volumes().volumes();
  } else if (call.type() == Call::DESTROY_VOLUMES) {
    *operation(wire::DESTROY, call.destroy_volumes())
       .mutable_destroy()
       ->mutable_volumes()
      = call.destroy_volumes().volumes();
  } else if (call.type() == Call::GROW_VOLUME) {
    auto& grow
      = *operation(wire::GROW_VOLUME, call.grow_volume()).mutable_grow_volume();
    *grow.mutable_volume() = call.grow_volume().volume();
    *grow.mutable_addition() = call.grow_volume().addition();
  } else {
    auto& shrink = *operation(wire::SHRINK_VOLUME, call.shrink_volume())
                      .mutable_shrink_volume();
    *shrink.mutable_volume() = call.shrink_volume().volume();
    *shrink.mutable_subtract() = call.shrink_volume().subtract();
  }
  // An operation that is valid by itself conflicts with what the agent has.
  auto is_valid = static_cast<bool>(conversion_of(change.operations(0)));
  auto bad = send_change(master, std::move(request));
  if (is_valid && code_of(bad) == errc::invalid_resources)
    return text_response(409, text_of(bad));
  return outcome_of(bad, 202, {errc::not_found});
}

status update_weights(const Call::UpdateWeights& update,
                      master_reader& master) {
  // One that is refused must leave the others unchanged.
  for (auto dry_run : {true, false})
    for (const auto& info : update.weight_infos()) {
      ToolRequest request;
      request.set_dry_run(dry_run);
      request.mutable_set_weight()->set_role(info.role());
      request.mutable_set_weight()->set_weight(info.weight());
      if (auto bad = send_change(master, std::move(request)))
        return bad;
    }
  return {};
}

status set_quota(const session::SetQuota& quota, master_reader& master) {
  ToolRequest request;
  *request.mutable_set_quota() = quota;
  return send_change(master, std::move(request));
}

session::SetQuota present_quota(const session::RoleList& roles,
                                const std::string& role) {
  session::SetQuota quota;
  quota.set_role(role);
  quota.set_force(true);
  auto found
    = std::ranges::find(roles.roles(), role, &session::RoleSummary::name);
  if (found != roles.roles().end()) {
    *quota.mutable_guarantees() = found->guarantees();
    *quota.mutable_limits() = found->limits();
  }
  return quota;
}

/// The log changes one role at a time, and a change may need another first, as
/// a child's guarantee needs its parent's. If one never passes, the others are
/// taken back.
status set_quotas(std::vector<session::SetQuota> waiting,
                  const session::RoleList& before, master_reader& master) {
  std::vector<std::string> changed;
  status refusal;
  while (std::erase_if(waiting,
                       [&](const session::SetQuota& quota) {
                         auto bad = set_quota(quota, master);
                         if (bad)
                           refusal = bad;
                         else
                           changed.push_back(quota.role());
                         return !bad;
                       })
         > 0) {
    // nop
  }
  if (waiting.empty())
    return {};
  for (; !changed.empty(); changed.pop_back())
    if (set_quota(present_quota(before, changed.back()), master))
      return fail(errc::timeout, "the change was made in part; read the quota: "
                                   + text_of(refusal));
  return refusal;
}

status change_quota(const Call& call, master_reader& master) {
  auto roles = master.roles();
  if (!roles)
    return std::move(roles.error());
  std::vector<session::SetQuota> changes;
  if (call.type() == Call::UPDATE_QUOTA) {
    for (const auto& config : call.update_quota().quota_configs()) {
      auto& quota = changes.emplace_back();
      quota.set_role(config.role());
      quota.set_force(call.update_quota().force());
      for (const auto& [name, amount] : config.guarantees())
        (*quota.mutable_guarantees())[name] = amount.value();
      for (const auto& [name, amount] : config.limits())
        (*quota.mutable_limits())[name] = amount.value();
    }
    return set_quotas(std::move(changes), *roles, master);
  }
  auto sets = call.type() == Call::SET_QUOTA;
  const auto& wanted = call.set_quota().quota_request();
  session::SetQuota quota;
  quota.set_role(sets ? wanted.role() : call.remove_quota().role());
  auto present = present_quota(*roles, quota.role());
  if (sets == !(present.guarantees().empty() && present.limits().empty()))
    return fail(errc::invalid_argument,
                "role '" + quota.role()
                  + (sets ? "' has a quota already" : "' has no quota"));
  if (sets) {
    quota.set_force(wanted.force());
    for (const auto& resource : wanted.guarantee()) {
      if (!resource.has_scalar())
        return fail(errc::invalid_argument,
                    "the guarantee of " + resource.name() + " is not a scalar");
      (*quota.mutable_guarantees())[resource.name()]
        += resource.scalar().value();
    }
    *quota.mutable_limits() = quota.guarantees();
  }
  return set_quota(quota, master);
}

status change_machines(const Call& call, master_reader& master) {
  // The master takes one change of the schedule at a time.
  static std::mutex one_at_a_time;
  const std::lock_guard guard{one_at_a_time};
  ToolRequest request;
  auto& change = *request.mutable_change_machines();
  if (call.type() == Call::UPDATE_MAINTENANCE_SCHEDULE) {
    for (const auto& window :
         call.update_maintenance_schedule().schedule().windows()) {
      if (window.machine_ids().empty())
        return fail(errc::invalid_argument, "a window has no machine");
      for (const auto& id : window.machine_ids()) {
        auto& machine = *change.add_machines();
        *machine.mutable_id() = id;
        *machine.mutable_unavailability() = window.unavailability();
      }
    }
  } else {
    auto starts = call.type() == Call::START_MAINTENANCE;
    change.set_step(starts ? session::ChangeMachines::START
                           : session::ChangeMachines::STOP);
    for (const auto& id :
         (starts ? call.start_maintenance() : call.stop_maintenance())
           .machines())
      *change.add_machines()->mutable_id() = id;
  }
  return send_change(master, std::move(request));
}

status change_agent(const Call& call, master_reader& master) {
  ToolRequest request;
  auto& change = *request.mutable_set_maintenance();
  if (call.type() == Call::REACTIVATE_AGENT) {
    *change.mutable_agent_id() = call.reactivate_agent().agent_id();
  } else if (call.type() == Call::DEACTIVATE_AGENT) {
    *change.mutable_agent_id() = call.deactivate_agent().agent_id();
    change.set_mode(session::SetMaintenance::DEACTIVATED);
  } else {
    const auto& drain = call.drain_agent();
    *change.mutable_agent_id() = drain.agent_id();
    change.set_mode(session::SetMaintenance::DRAINING);
    change.mutable_drain()->set_mark_gone(drain.mark_gone());
    // Beyond this it would overflow; the master refuses it anyway.
    constexpr int64_t longest_seconds = 1'000'000'000;
    if (drain.has_max_grace_period())
      change.mutable_drain()->mutable_max_grace_period()->set_nanoseconds(
        std::clamp(drain.max_grace_period().seconds(), -longest_seconds,
                   longest_seconds)
          * 1'000'000'000
        + drain.max_grace_period().nanos());
  }
  return send_change(master, std::move(request));
}

} // namespace

answer make_change(const Call& call, master_reader& master) {
  auto plainly = [](const status& error) {
    return outcome_of(error, 200,
                      {errc::not_found, errc::conflict, errc::limit_reached});
  };
  ToolRequest request;
  switch (call.type()) {
    case Call::RESERVE_RESOURCES:
    case Call::UNRESERVE_RESOURCES:
    case Call::CREATE_VOLUMES:
    case Call::DESTROY_VOLUMES:
    case Call::GROW_VOLUME:
    case Call::SHRINK_VOLUME:
      return change_resources(call, master);
    case Call::UPDATE_WEIGHTS:
      return plainly(update_weights(call.update_weights(), master));
    case Call::UPDATE_QUOTA:
    case Call::SET_QUOTA:
    case Call::REMOVE_QUOTA:
      return plainly(change_quota(call, master));
    case Call::UPDATE_MAINTENANCE_SCHEDULE:
    case Call::START_MAINTENANCE:
    case Call::STOP_MAINTENANCE:
      return plainly(change_machines(call, master));
    case Call::DRAIN_AGENT:
    case Call::DEACTIVATE_AGENT:
    case Call::REACTIVATE_AGENT:
      return plainly(change_agent(call, master));
    case Call::TEARDOWN:
      *request.mutable_teardown_framework()->mutable_framework_id()
        = call.teardown().framework_id();
      return plainly(send_change(master, std::move(request)));
    case Call::MARK_AGENT_GONE:
      *request.mutable_mark_agent_gone()->mutable_agent_id()
        = call.mark_agent_gone().agent_id();
      request.mutable_mark_agent_gone()->set_force(true);
      return outcome_of(send_change(master, std::move(request)), 200, {});
    default:
      return text_response(501, Call::Type_Name(call.type())
                                  + " is not implemented");
  }
}

} // namespace agora::mesos
