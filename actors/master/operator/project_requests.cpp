// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/project_requests.hpp"

#include "runtime/contract/guarded_changes.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/resource_operations.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/project_reach.hpp"

#include "agora/volume/transfers.pb.h"

#include <algorithm>

namespace agora {

namespace {

using session::ToolRequest;
using session::ToolResponse;

template <class List, class Keeps>
void keep_only(List* list, Keeps keeps) {
  list->erase(std::remove_if(list->begin(), list->end(), std::not_fn(keeps)),
              list->end());
}

/// Tells what in the cluster's state is one project's.
struct project_view {
  const project_scope& project;
  const cluster_state& state;

  bool has(const v1::FrameworkID& id) const {
    const auto* framework = state.find_framework(id_of<framework_id>(id));
    return framework != nullptr && project.has_role(scope_of(framework->info));
  }

  bool has(const v1::Resource& volume) const {
    return !volume.reservations().empty()
           && project.has_volume(volume.reservations().rbegin()->role(),
                                 volume.disk().persistence().id());
  }

  bool has(const cluster::Transfer& transfer) const {
    auto is_own = [this](const v1::Resource& part) {
      return !part.disk().has_persistence() || has(part);
    };
    return project.has_role(transfer.role())
           && std::ranges::all_of(transfer.from(), is_own)
           && std::ranges::all_of(transfer.to(), is_own);
  }

  bool has(const session::DemandSummary& one) const {
    return has(one.framework_id()) && project.contains(one.demand().label());
  }

  /// The scheduler of its apps, or that of its jobs.
  bool has(const session::FrameworkSummary& one) const {
    const auto& declared = one.lineage().declaration();
    auto serves = one.has_lineage()
                    ? declared.has_tenancy() || declared.name().starts_with('_')
                    : one.key().starts_with(service_key_prefix)
                        || one.key().starts_with(job_framework_key(""));
    return serves && project.has_role(scope_of(one.info()));
  }

  bool has(const session::ChangeResources& change) const {
    auto is_own = !role_of_volume_change(change.operations()).empty();
    auto check
      = [&](std::string_view, const resource_value&, const resource_tag& tag) {
          if (tag.empty())
            return;
          // The name is in the reservation's label, and the id need not match
          // it.
          is_own = is_own && project.has_role(tag.role())
                   && project.contains(
                     tag.reservations()[0].labels[0].second.value_or(""))
                   && (tag.volume() == nullptr
                       || project.has_volume(tag.role(), tag.volume()->id));
        };
    for (const auto& operation : change.operations())
      if (auto step = conversion_of(operation); step && is_own) {
        step->consumed.for_each_part(check);
        step->converted.for_each_part(check);
      }
    return is_own;
  }

  bool has(const volume::SetTransfer& asked) const {
    if (asked.has_drain())
      return false;
    if (asked.has_cancel()) {
      const auto* cancelled = state.find_transfer(asked.cancel());
      return cancelled != nullptr && has(*cancelled);
    }
    return std::ranges::all_of(asked.start(), [this](const auto& wanted) {
      return std::ranges::all_of(wanted.volumes(), [&](const auto& id) {
        return project.has_volume(wanted.role(), id);
      });
    });
  }

  /// Keeps the resources that tell nothing of other groups and tenants.
  void filter(google::protobuf::RepeatedPtrField<v1::Resource>* list) const {
    keep_only(list, [this](const v1::Resource& one) {
      return one.reservations().empty() || has(one);
    });
    for (auto& one : *list)
      one.clear_allocation_info();
  }
};

status authorize_kill(const project_view& view,
                      const session::KillTaskRequest& kill) {
  const auto& id = kill.task_id().value();
  if (!view.has(kill.framework_id()) || !view.project.has_task(id))
    return outside_of(view.project);
  const auto* task = view.state.find_task(
    {id_of<framework_id>(kill.framework_id()), task_id{id}});
  // A launch in flight cannot be judged yet.
  if (task == nullptr)
    return fail(errc::not_found, "task " + id + " is not known, or has ended");
  v1::TaskInfo info;
  info.ParseFromString(task->task_info);
  auto reach = view.project.has_role(task->role.text())
                 ? reach_of(view.project, info, static_cast<bool>(task->group))
                 : "another role";
  return reach.empty() || task->terminal()
           ? status{}
           : refuse_foreign("task " + id, reach);
}

/// @returns whether the request is for the project, once it is narrowed.
bool narrow_request(const project_view& view, ToolRequest& request) {
  const auto& project = view.project;
  switch (request.request_case()) {
    // The cursor of a short page would name what the answer omits.
    case ToolRequest::kGetFrameworks:
      request.mutable_get_frameworks()->mutable_page()->clear_limit();
      return true;
    case ToolRequest::kGetRoles:
      request.mutable_get_roles()->mutable_page()->clear_limit();
      return true;
    case ToolRequest::kGetVolumes:
      request.mutable_get_volumes()->mutable_page()->clear_limit();
      return true;
    case ToolRequest::kGetTasks:
      request.mutable_get_tasks()->set_within_role(project.tenant);
      request.mutable_get_tasks()->set_within_project(project.group);
      return true;
    case ToolRequest::kGetDemands:
      request.mutable_get_demands()->set_within_role(project.tenant);
      return true;
    case ToolRequest::kExplainFramework: {
      auto& asked = *request.mutable_explain_framework();
      if (asked.role().empty())
        asked.set_role(project.tenant.empty() ? "*" : project.tenant);
      return view.has(asked.framework_id()) && project.has_role(asked.role());
    }
    case ToolRequest::kSetSecret:
      return project.has_role(request.set_secret().role())
             && project.has_secret(without_mark(request.set_secret().name()));
    case ToolRequest::kChangeResources:
      return view.has(request.change_resources());
    case ToolRequest::kSetTransfer: {
      volume::SetTransfer asked;
      return asked.ParseFromString(request.set_transfer()) && view.has(asked);
    }
    case ToolRequest::kCheckToken:
      return !request.check_token().has_token();
    // Their handlers, or restrict_to_project, leave out the rest.
    case ToolRequest::kGetStatus:
    case ToolRequest::kGetAgents:
    case ToolRequest::kGetMasters:
    case ToolRequest::kGetReservations:
    case ToolRequest::kGetExternalVolumes:
    case ToolRequest::kGetTransfers:
    case ToolRequest::kGetNetwork:
    case ToolRequest::kGetSecrets:
    case ToolRequest::kGetPolicies:
    case ToolRequest::kQueryHistory:
      return true;
    default:
      return false;
  }
}

void restrict_frameworks(const project_view& view,
                         session::FrameworkList& list) {
  keep_only(list.mutable_frameworks(), [&](const auto& one) {
    return view.has(one);
  });
  for (auto& one : *list.mutable_frameworks()) {
    // A root's roles name its tenants.
    keep_only(one.mutable_info()->mutable_roles(), [&](const auto& role) {
      return view.project.has_role(role);
    });
    view.filter(one.mutable_used());
    view.filter(one.mutable_offered());
    one.clear_metrics();
  }
}

void restrict_explanation(const project_view& view,
                          session::FrameworkExplanation& explanation) {
  keep_only(explanation.mutable_demands(), [&](const auto& one) {
    return view.has(one);
  });
  for (auto& agent : *explanation.mutable_agents())
    view.filter(agent.mutable_free());
  auto caps = std::exchange(*explanation.mutable_caps(), {});
  auto roles = std::exchange(*explanation.mutable_cap_roles(), {});
  for (int i = 0; i < roles.size(); ++i)
    if (view.project.has_role(roles[i])) {
      explanation.add_caps(caps[i]);
      explanation.add_cap_roles(roles[i]);
    }
}

void restrict_demands(const project_view& view, session::DemandList& list) {
  keep_only(list.mutable_demands(), [&](const auto& one) {
    return view.has(one);
  });
  keep_only(list.mutable_preemptions(), [&](const auto& one) {
    return view.has(one.framework_id())
           && view.project.has_task(one.task_id().value());
  });
  // It names the app that needed the room.
  for (auto& one : *list.mutable_preemptions())
    one.clear_message();
}

void restrict_transfers(const project_view& view, std::string& bytes) {
  volume::TransferList list;
  list.ParseFromString(bytes);
  keep_only(list.mutable_transfers(), [&](const auto& one) {
    return view.has(one.transfer());
  });
  keep_only(list.mutable_lost(), [&](const auto& one) {
    return view.has(one);
  });
  keep_only(list.mutable_lost_data(), [&](const auto& one) {
    return view.project.has_volume(one.role(), one.id());
  });
  bytes = list.SerializeAsString();
}

} // namespace

status authorize_project_request(const session::Principal& who,
                                 permission needs, ToolRequest& request,
                                 const cluster_state& state) {
  auto project = project_of(&who);
  const project_view view{project, state};
  if (!request.has_kill_task() && !narrow_request(view, request))
    return outside_of(project);
  if (auto denied = authorize_in_project(&who, needs, who.role()))
    return denied;
  return request.has_kill_task() ? authorize_kill(view, request.kill_task())
                                 : status{};
}

bool restrict_to_project(const project_scope& project,
                         const cluster_state& state, ToolResponse& response) {
  const project_view view{project, state};
  switch (response.response_case()) {
    case ToolResponse::kAgents:
      for (auto& agent : *response.mutable_agents()->mutable_agents()) {
        for (auto* list :
             {agent.mutable_info()->mutable_resources(), agent.mutable_used(),
              agent.mutable_offered(), agent.mutable_total()})
          view.filter(list);
        agent.clear_holdings();
      }
      return true;
    case ToolResponse::kFrameworks:
      restrict_frameworks(view, *response.mutable_frameworks());
      return true;
    case ToolResponse::kRoles:
      // `agora up` must know of a tenant's quota. `agora apply --prune` must
      // not take the root's roles for its own.
      keep_only(response.mutable_roles()->mutable_roles(),
                [&](const auto& one) {
                  return one.name() == project.tenant;
                });
      return true;
    case ToolResponse::kReservations:
      response.mutable_reservations()->Clear();
      return true;
    case ToolResponse::kVolumes:
      keep_only(response.mutable_volumes()->mutable_volumes(),
                [&](const auto& one) {
                  return view.has(one.resource());
                });
      return true;
    case ToolResponse::kExplanation:
      restrict_explanation(view, *response.mutable_explanation());
      return true;
    case ToolResponse::kDemands:
      restrict_demands(view, *response.mutable_demands());
      return true;
    case ToolResponse::kTransfers:
      restrict_transfers(view, *response.mutable_transfers());
      return true;
    // These are totals, or their handlers know of projects.
    case ToolResponse::kStatus:
    case ToolResponse::kMasters:
    case ToolResponse::kTasks:
    case ToolResponse::kAccess:
    case ToolResponse::kHistory:
    case ToolResponse::kNetwork:
    case ToolResponse::kExternalVolumes:
    case ToolResponse::kToken:
    case ToolResponse::kDone:
    case ToolResponse::RESPONSE_NOT_SET:
      return true;
    default:
      return false;
  }
}

} // namespace agora
