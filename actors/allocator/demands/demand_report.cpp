// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/demands/demand_report.hpp"

#include "runtime/contract/codes.hpp"
#include "runtime/resources/resources_text.hpp"

namespace agora::demands {

namespace {

demand_phase phase_of(const demand& what) {
  if (std::ranges::any_of(what.holds, &hold::awaits_victims))
    return demand_phase::preempting;
  // A preview makes no offers.
  if (!what.offers.empty() || (what.client == 0 && !what.holds.empty()))
    return demand_phase::offered;
  if (!what.holds.empty() || what.has_earmark)
    return demand_phase::holding;
  return what.never_fits() ? demand_phase::never_fits : demand_phase::waiting;
}

std::string obstacle_text(const demand& what) {
  const auto& spec = what.spec;
  auto task = to_string(spec.shape);
  if (spec.any_ports > 0)
    task += " and " + std::to_string(spec.any_ports)
            + (spec.any_ports == 1 ? " port" : " ports");
  auto all = what.step() == 1
               ? task
               : std::to_string(what.step()) + " tasks of " + task;
  switch (what.blocked_by) {
    case obstacle::limit:
      return "a quota limit of role " + spec.role + " leaves no room for "
             + all;
    case obstacle::guarantees:
      return "beside the guarantees of other roles, there is no room for "
             + all;
    case obstacle::no_agent:
      return "no agent that it may use has " + task + ", even when idle";
    case obstacle::none_allowed:
      return "no agent that it may use has all it needs: " + spec.conditions;
    case obstacle::too_few_agents:
      return "the agents that it may use cannot run " + all
             + ", even when idle";
    case obstacle::limit_too_low:
      return "a quota limit of role " + spec.role + " is too low for " + all;
    case obstacle::guarantees_too_high:
      return "the guarantees of other roles leave too little for " + all
             + "; only preemptible tasks can borrow them";
    default:
      return "the agents that it may use have no room for " + all;
  }
}

const char* obstacle_code(const demand& what) {
  if (what.held() > 0 && what.wanted() == 0)
    return "";
  switch (what.blocked_by) {
    case obstacle::limit:
    case obstacle::limit_too_low:
      return codes::quota_limit;
    case obstacle::no_agent:
      return codes::no_agent;
    case obstacle::none_allowed:
      return codes::unmet_needs;
    default:
      return "";
  }
}

std::string status_text(const demand& what, demand_phase phase) {
  if (what.held() == 0)
    return obstacle_text(what)
           + (phase == demand_phase::holding
                ? "; room is kept for it as other tasks end"
                : "");
  auto text = "room for " + std::to_string(what.held()) + " of "
              + std::to_string(std::max(what.spec.count, what.held()))
              + (phase == demand_phase::preempting
                   ? " is held until preempted tasks have ended"
                 : phase == demand_phase::holding
                   ? " is held until other offers have come back"
                   : " is available");
  return what.wanted() > 0 ? text + "; beyond that, " + obstacle_text(what)
                           : text;
}

} // namespace

void report_status(context& at, demand& what, std::vector<demand_status>& to) {
  auto phase = phase_of(what);
  uint32_t victims = 0;
  for (const auto& one : what.holds)
    victims += one.victims;
  auto is_paused = !at.state.running.empty() && at.now < at.pause_of(what);
  const std::tuple facts{phase, what.blocked_by, what.held(), victims,
                         is_paused};
  if (std::exchange(what.reported, facts) == facts)
    return;
  auto text = status_text(what, phase);
  if (is_paused)
    text += "; it preempts nothing for a while, because its framework has left "
            "preempted room unused";
  to.push_back({what.key, phase, std::move(text), what.held(), victims,
                obstacle_code(what)});
}

} // namespace agora::demands
