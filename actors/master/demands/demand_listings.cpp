// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/demands/demand_listings.hpp"

#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/access/launch_access.hpp"
#include "actors/master/access/user_lists.hpp"
#include "actors/master/announcements/preemptible_tasks.hpp"
#include "actors/master/demands/demand_codec.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/resources/lent_room.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/access/task_policies.hpp"
#include "storage/cluster/format/record_codec.hpp"

namespace agora {

namespace {

session::DemandSummary summarize_demand(const framework_record& owner,
                                        const demand_registry::entry& entry) {
  session::DemandSummary one;
  one.mutable_framework_id()->set_value(owner.id.text());
  one.set_framework_name(
    std::string{cut_text(owner.info.name(), object_id_bytes)});
  auto& demand = *one.mutable_demand() = entry.demand;
  demand.clear_only_agents();
  demand.clear_excluded_agents();
  for (auto& constraint : *demand.mutable_constraints())
    constraint.clear_peers();
  *one.mutable_status() = entry.status;
  one.set_since_ns(entry.since_ns);
  return one;
}

void add_preemptible_metrics(const cluster_state& state,
                             const master_context* leading,
                             std::map<std::string, double>& values) {
  quantities used;
  auto& tasks = values["preemptible_tasks"];
  state.for_each_agent([&](const agent_record& agent) {
    if (agent.preemptible_tasks > 0 && agent.counted())
      for (const auto* task : agent.tasks)
        if (task->preemptible && !task->terminal()) {
          used += quantities{as_requested(task->amount)};
          ++tasks;
        }
    return true;
  });
  auto total = used;
  if (leading != nullptr)
    for (const auto& [id, offer] : leading->offers.offers())
      if (offer.borrowed)
        total += quantities{as_requested(offer.amount)};
  for (const std::string name : {"cpus", "mem", "disk", "gpus"}) {
    auto part = values[name + "_revocable_used"]
      = static_cast<double>(used.milli(name)) / 1000;
    auto all = values[name + "_revocable_total"]
      = static_cast<double>(total.milli(name)) / 1000;
    values[name + "_revocable_percent"] = all > 0 ? part / all : 0;
  }
}

/// Holds a preview's samples to the checks of a real launch.
void add_refusals(const master_context& context, session_number session,
                  const session::PreviewDemand& asked,
                  session::DemandPreview& out) {
  if (asked.tasks().empty())
    return;
  const auto& role = asked.demand().role();
  const auto* owner
    = context.state.find_framework(id_of<framework_id>(asked.framework_id()));
  // `run` and `batch` ask before they have a framework.
  framework_record newcomer;
  newcomer.info.add_roles(role);
  if (owner == nullptr)
    owner = &newcomer;
  const launch_screen screen{context.state,
                             context.settings.authority.get(),
                             context.principal_of(session),
                             *owner,
                             role,
                             context.settings.secrets_key.get()};
  const auto& settings = context.settings;
  for (const auto& name : asked.user_lists())
    if (auto list
        = read_user_list(context.state,
                         settings.authority ? &settings.authority->key()
                                            : settings.secrets_key.get(),
                         role.empty() ? "*" : role, name);
        !list)
      out.add_bad_user_lists(text_of(list.error()));
  for (auto task : asked.tasks())
    if (auto bad = screen.screen(task, nullptr))
      out.add_refusals(text_of(bad));
  if (auto bad = check_priority(context.state, role, asked.demand().priority()))
    out.add_refusals(text_of(bad));
}

} // namespace

session::DemandList list_demands(const master_context& context,
                                 const session::GetDemands& query) {
  auto matches = [&](const std::string& framework, const std::string& scope) {
    return (!query.has_framework_id()
            || query.framework_id().value() == framework)
           && is_within_role(scope, query.within_role());
  };
  session::DemandList out;
  for (const auto& [summary, scope, claimant] : context.demands.preemptions) {
    if (!matches(summary.framework_id().value(), scope))
      continue;
    auto& message = *(*out.add_preemptions() = summary).mutable_message();
    if (query.within_role().empty()
        && message.find("for " + claimant) == std::string::npos)
      message += " (" + claimant + ")";
  }
  size_t bytes = 0;
  for (const auto& [id, account] : context.demands.frameworks) {
    const auto& owner = *context.state.find_framework(id);
    if (!matches(id.text(), scope_of(owner.info)))
      continue;
    for (const auto& [name, entry] : account.by_name) {
      if (bytes >= context.settings.query_bytes_limit) {
        out.set_truncated(true);
        return out;
      }
      bytes
        += (*out.add_demands() = summarize_demand(owner, entry)).ByteSizeLong();
    }
  }
  return out;
}

std::map<std::string, double> demand_metrics(const cluster_state& state,
                                             const master_context* leading) {
  using wire = v1::DemandStatus;
  auto name_of = [](wire::State which) {
    return "demands_" + ascii_lower(wire::State_Name(which));
  };
  std::map<std::string, double> values{
    {"gangs", 0}, {"demanded_tasks", 0}, {"oldest_demand_secs", 0}};
  for (auto which : {wire::WAITING, wire::NEVER_FITS, wire::HOLDING,
                     wire::PREEMPTING, wire::OFFERED})
    values[name_of(which)] = 0;
  add_preemptible_metrics(state, leading, values);
  state.for_each_framework([&](const framework_record& framework) {
    values["gangs"] += static_cast<double>(framework.gangs.size());
    return true;
  });
  if (leading == nullptr)
    return values;
  auto& oldest = values["oldest_demand_secs"];
  for (const auto& [id, account] : leading->demands.frameworks)
    for (const auto& [name, entry] : account.by_name) {
      ++values[name_of(entry.status.state())];
      values["demanded_tasks"] += entry.demand.count();
      oldest
        = std::max(oldest, static_cast<double>(to_nanoseconds(leading->wall)
                                               - entry.since_ns)
                             / 1e9);
    }
  return values;
}

status get_demands(const operator_call& call) {
  *call.answer().mutable_demands()
    = list_demands(call.context, call.request.get_demands());
  return {};
}

status begin_preview(const operator_call& call) {
  auto completed = call.request;
  auto& asked = *completed.mutable_preview_demand();
  const auto* owner = call.context.state.find_framework(
    id_of<framework_id>(asked.framework_id()));
  if (owner == nullptr && asked.has_framework_id())
    return fail(errc::not_found, "the demand's framework is not known");
  auto spec = read_demand(
    call.context,
    owner != nullptr ? owner->info : v1::FrameworkInfo::default_instance(),
    *asked.mutable_demand());
  // A framework's samples are checked even if the allocator cannot judge their
  // room.
  if (!spec && owner != nullptr && !asked.tasks().empty()) {
    answer_preview({call.context, call.session, completed}, {});
    return {};
  }
  if (!spec)
    return spec.error();
  call.context.out.queries.push_back(
    {call.session, std::move(completed),
     std::make_shared<demand_spec>(std::move(*spec))});
  return {};
}

void answer_preview(const operator_call& call,
                    const demand_decisions& decisions) {
  constexpr int victims_limit = 1'000;
  auto& out = *call.answer().mutable_demand_preview();
  add_refusals(call.context, call.session, call.request.preview_demand(), out);
  if (!decisions.statuses.empty()) {
    const auto& asked = call.request.preview_demand();
    *out.mutable_status() = status_to_wire(decisions.statuses.front());
    omit_common_features(call.context,
                         id_of<framework_id>(asked.framework_id()),
                         asked.demand(), *out.mutable_status());
  }
  for (const auto& victim : decisions.preemptions)
    if (const auto* task
        = call.context.state.find_task({victim.framework, victim.task});
        task != nullptr && out.victims_size() < victims_limit)
      *out.add_victims() = summarize_victim(
        *task,
        preemption_message(call.request.preview_demand().demand().label(),
                           victim.reason));
}

} // namespace agora
