// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/request_access.hpp"

#include "actors/allocator/allocation_explainer.hpp"
#include "actors/master/access/call_access.hpp"
#include "actors/master/access/certificate_rules.hpp"
#include "actors/master/access/framework_names.hpp"
#include "actors/master/operator/project_requests.hpp"
#include "runtime/security/private_values.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <algorithm>

namespace agora {

namespace {

using session::ToolRequest;
using session::ToolResponse;

template <class List, class Keeps>
void keep_if(List* list, Keeps keeps) {
  list->erase(std::remove_if(list->begin(), list->end(), std::not_fn(keeps)),
              list->end());
}

/// Hides from one principal what is another tenant's.
struct response_filter {
  const session::Principal& who;
  const cluster_state& state;

  bool sees(std::string_view role) const {
    return !authorize_in_project(&who, permission::view, role);
  }

  bool sees(const v1::Resource& resource) const {
    const auto& stack = resource.reservations();
    return stack.empty() || sees(stack.rbegin()->role());
  }

  void filter(google::protobuf::RepeatedPtrField<v1::Resource>* list) const {
    keep_if(list, [this](const auto& one) {
      return sees(one);
    });
  }

  void filter(session::AgentSummary& agent) const {
    for (auto* list :
         {agent.mutable_info()->mutable_resources(), agent.mutable_used(),
          agent.mutable_offered(), agent.mutable_total()})
      filter(list);
    if (!agent.has_holdings())
      return;
    auto& holdings = *agent.mutable_holdings();
    for (auto* parts :
         {holdings.mutable_sums(), holdings.mutable_preemptible()})
      keep_if(parts, [this](const auto& part) {
        return sees(part.role());
      });
  }

  void filter(session::FrameworkExplanation& explanation) const {
    for (auto& reason : *explanation.mutable_general())
      if (auto at = reason.find(headroom_phrase); at != std::string::npos)
        reason.replace(at + headroom_phrase.size(), std::string::npos, "roles");
    // Other details name those who hold an agent.
    for (auto& agent : *explanation.mutable_agents()) {
      if (agent.verdict() != verdict::cannot_confine)
        agent.clear_detail();
      agent.clear_withheld();
      filter(agent.mutable_free());
    }
  }

  void filter(session::DemandPreview& preview) const {
    for (auto& victim : *preview.mutable_victims()) {
      if (sees(framework_scope(state, victim.framework_id())))
        continue;
      auto whole = std::exchange(victim, {});
      *victim.mutable_agent_id() = whole.agent_id();
      victim.set_hostname(whole.hostname());
      *victim.mutable_resources() = whole.resources();
    }
  }

  /// @returns false for a response that has no rule.
  bool filter(ToolResponse& response) const {
    auto keep = [this](auto* list, auto visible_part) {
      keep_if(list, [&](const auto& one) {
        return sees(visible_part(one));
      });
      return true;
    };
    switch (response.response_case()) {
      case ToolResponse::kAgents:
        for (auto& agent : *response.mutable_agents()->mutable_agents())
          filter(agent);
        return true;
      case ToolResponse::kFrameworks:
        for (auto& one : *response.mutable_frameworks()->mutable_frameworks())
          if (one.has_key())
            one.set_key(std::string{plain_key(one.key())});
        return keep(response.mutable_frameworks()->mutable_frameworks(),
                    [](const auto& one) {
                      return scope_of(one.info());
                    });
      case ToolResponse::kRoles:
        for (auto& role : *response.mutable_roles()->mutable_roles())
          keep(role.mutable_frameworks(), [this](const auto& id) {
            return framework_scope(state, id);
          });
        return keep(response.mutable_roles()->mutable_roles(),
                    [](const auto& one) {
                      return one.name();
                    });
      case ToolResponse::kOffers:
        return keep(response.mutable_offers()->mutable_offers(),
                    [this](const auto& one) {
                      return framework_scope(state, one.offer().framework_id());
                    });
      case ToolResponse::kReservations:
        return keep(response.mutable_reservations()->mutable_reservations(),
                    [](const auto& one) {
                      return one.stack().empty() ? ""
                                                 : one.stack().rbegin()->role();
                    });
      case ToolResponse::kVolumes:
        return keep(response.mutable_volumes()->mutable_volumes(),
                    [](const auto& one) {
                      return one.resource();
                    });
      case ToolResponse::kMachines:
        return keep(response.mutable_machines()->mutable_answers(),
                    [this](const auto& one) {
                      return framework_scope(state, one.framework_id());
                    });
      case ToolResponse::kForecast:
        response.mutable_forecast()->clear_warnings();
        return keep(response.mutable_forecast()->mutable_roles(),
                    [](const auto& one) {
                      return one.role();
                    });
      case ToolResponse::kExplanation:
        filter(*response.mutable_explanation());
        return true;
      case ToolResponse::kDemandPreview:
        filter(*response.mutable_demand_preview());
        return true;
      case ToolResponse::kTasks:
        for (auto& task : *response.mutable_tasks()->mutable_tasks())
          if (task.kill_cause().kind() == session::KillCause::PREEMPTION)
            task.mutable_kill_cause()->clear_requester();
        return true;
      case ToolResponse::kStatus:
        response.mutable_status()->clear_zookeeper_problem();
        if (response.status().has_security()) {
          // They name other tenants' schedulers.
          response.mutable_status()->mutable_security()->clear_waiting_for();
          response.mutable_status()->mutable_security()->clear_left_out();
        }
        return true;
      // These are totals, or their requests were limited to the role.
      case ToolResponse::kMasters:
      case ToolResponse::kDemands:
      case ToolResponse::kExternalVolumes:
      case ToolResponse::kHistory:
      case ToolResponse::kHttps:
      case ToolResponse::kNetwork:
      case ToolResponse::kNotifications:
      case ToolResponse::kFrameworkState:
      case ToolResponse::kAccess:
      case ToolResponse::kSecretComparison:
      case ToolResponse::kRetained:
      case ToolResponse::kTransfers:
      case ToolResponse::kToken:
      case ToolResponse::kCertificate:
      case ToolResponse::kDone:
      case ToolResponse::RESPONSE_NOT_SET:
        return true;
      default:
        return false;
    }
  }
};

request_target target_of(const ToolRequest& request,
                         const cluster_state& state) {
  if (const auto* row = row_of(request);
      row != nullptr && row->subject != nullptr)
    return row->subject(request, state);
  auto bare = request;
  bare.clear_id();
  return {"", bare.ShortDebugString()};
}

} // namespace

std::string framework_scope(const cluster_state& state,
                            const v1::FrameworkID& id) {
  const auto* framework = state.find_framework(id_of<framework_id>(id));
  return framework != nullptr ? scope_of(framework->info) : "";
}

status access_check::for_subject() const {
  return authorize(who, row.needs,
                   row.subject != nullptr ? row.subject(request, state).role
                                          : "");
}

status access_check::for_project(bool is_own) const {
  return is_own ? authorize_in_project(who.get(), row.needs, who->role())
                : outside_of(project_of(who));
}

status authorize_request(const principal_ptr& who, ToolRequest& request,
                         const cluster_state& state) {
  const auto* row = row_of(request);
  if (!who)
    return {};
  if (row == nullptr)
    return authorize(who, permission::administer);
  const access_check check{who, request, state, *row};
  if (auto project = project_of(who))
    return row->for_project != nullptr ? row->for_project(check)
                                       : outside_of(project);
  return row->authorize != nullptr ? row->authorize(check)
                                   : check.for_subject();
}

status authorize_without_leader(const session::Principal& who,
                                const ToolRequest& request) {
  if (!request.has_issue_certificate()
      || who.level() == session::Principal::MASTER
      || (who.level() == session::Principal::ADMIN && who.is_local()))
    return {};
  return fail(
    errc::unreachable,
    "this master has no leader, and cannot tell whether the credential was "
    "revoked; only an administrator on its own machine may do this now");
}

session::AuditRecord audit_of(const session::Principal& who,
                              const ToolRequest& request,
                              const cluster_state& state,
                              const status& refusal) {
  const auto* row = row_of(request);
  auto target = target_of(request, state);
  if (request.has_issue_certificate()
      && who.level() == session::Principal::JOIN_AGENT)
    target.text.insert(
      0,
      node_name_for("agent", request.issue_certificate().public_key()) + " ");
  // A tenant's records must use its own share of the audit log.
  if (target.role.empty())
    target.role = who.role();
  return make_audit_record(who, row != nullptr ? row->name : "unknown",
                           target.text, refusal ? who.role() : target.role,
                           refusal);
}

void restrict_response(const session::Principal& who,
                       const cluster_state& state,
                       const cluster_authority& authority,
                       ToolResponse& response) {
  // These answers tell a client where servers are, or reach every server.
  if (response.has_agents() || response.has_frameworks()
      || response.token().has_keys()) {
    auto known = authority.table();
    response.mutable_revoked_servers()->Assign(known->revoked_servers().begin(),
                                               known->revoked_servers().end());
  }
  if (response.has_agents())
    for (auto& agent : *response.mutable_agents()->mutable_agents())
      if (agent.has_ticket() && agent.has_node()
          && who.level() != session::Principal::PLAINTEXT)
        agent.set_ticket(authority.agent_ticket(who, agent.node()));
  if (!sees_private_values(&who))
    hide_private_values(response);
  auto project = project_of(&who);
  if (who.role().empty() && !project)
    return;
  if (response_filter{who, state}.filter(response)
      && (!project || restrict_to_project(project, state, response)))
    return;
  response.clear_response();
  response.mutable_error()->set_code(to_string(errc::permission_denied));
  response.mutable_error()->set_text("this answer is not for tenants");
}

} // namespace agora
