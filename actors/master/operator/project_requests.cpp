// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/project_requests.hpp"

#include "runtime/contract/markers.hpp"
#include "runtime/validation/framework_roles.hpp"

#include "agora/volume/transfers.pb.h"

#include <algorithm>

namespace agora {

namespace {

using session::ToolResponse;

template <class List, class Keeps>
void keep_only(List* list, Keeps keeps) {
  list->erase(std::remove_if(list->begin(), list->end(), std::not_fn(keeps)),
              list->end());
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

bool project_view::has(const v1::FrameworkID& id) const {
  const auto* framework = state.find_framework(id_of<framework_id>(id));
  return framework != nullptr && project.has_role(scope_of(framework->info));
}

bool project_view::has(const v1::Resource& volume) const {
  return !volume.reservations().empty()
         && project.has_volume(volume.reservations().rbegin()->role(),
                               volume.disk().persistence().id());
}

bool project_view::has(const cluster::Transfer& transfer) const {
  auto is_own = [this](const v1::Resource& part) {
    return !part.disk().has_persistence() || has(part);
  };
  return project.has_role(transfer.role())
         && std::ranges::all_of(transfer.from(), is_own)
         && std::ranges::all_of(transfer.to(), is_own);
}

bool project_view::has(const session::DemandSummary& one) const {
  return has(one.framework_id()) && project.contains(one.demand().label());
}

bool project_view::has(const session::FrameworkSummary& one) const {
  const auto& declared = one.lineage().declaration();
  auto serves = one.has_lineage()
                  ? declared.has_tenancy() || declared.name().starts_with('_')
                  : one.key().starts_with(service_key_prefix)
                      || one.key().starts_with(job_framework_key(""));
  return serves && project.has_role(scope_of(one.info()));
}

void project_view::filter(
  google::protobuf::RepeatedPtrField<v1::Resource>* list) const {
  keep_only(list, [this](const v1::Resource& one) {
    return one.reservations().empty() || has(one);
  });
  for (auto& one : *list)
    one.clear_allocation_info();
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
    case ToolResponse::kSecretComparison:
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
