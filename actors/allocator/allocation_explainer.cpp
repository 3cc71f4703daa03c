// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/allocation_explainer.hpp"

#include "actors/allocator/allocation_limits.hpp"
#include "actors/allocator/allocation_planner.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <string_view>
#include <utility>

namespace agora {

namespace {

std::string join(const std::vector<std::string>& parts,
                 std::string_view between) {
  std::string text;
  for (auto& part : parts) {
    if (!text.empty())
      text += between;
    text += part;
  }
  return text;
}

/// "1 agent", "3 agents"
std::string counted(size_t count, std::string_view what) {
  auto text = std::to_string(count) + " " + std::string{what};
  return count == 1 ? text : text + "s";
}

/// "90 s", "1.5 h"
std::string duration_text(std::chrono::nanoseconds left) {
  constexpr std::array<std::pair<double, const char*>, 3> units{
    {{86'400, "d"}, {3'600, "h"}, {60, "min"}}};
  auto seconds = std::chrono::duration<double>(left).count();
  auto unit = "s";
  for (auto [size, name] : units)
    if (seconds >= 2 * size) {
      seconds /= size;
      unit = name;
      break;
    }
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1f %s", seconds, unit);
  return text.data();
}

/// "12.5 %"
std::string share_text(const resource_share& share) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.2f %%", 100 * share.to_double());
  return text.data();
}

std::string unconfined_text(const agent_traits& agent, std::string_view role) {
  return std::string{"it cannot separate tenants' "}
         + (agent.shares_files ? "files" : "ports")
         + "; give it what `agora agents` says it lacks, or accept that with "
           "`agora policy set "
         + std::string{is_scheduler_role(role) ? parent_role(role) : role}
         + (agent.shares_files ? " --any-agent`" : " --any-port`");
}

/// Explains one framework; lives for one explanation.
class explainer {
public:
  using time_point = decline_filters::time_point;

  explainer(allocation_state& state, const framework_id& id, time_point now,
            const std::string& only)
    : state_{state}, id_{id}, framework_{*state.find(id)}, now_{now} {
    for (auto& [role, number] : framework_.clients)
      if (only.empty() || role == only)
        clients_.emplace(role, number);
    for (auto& [role, number] : clients_)
      if (state_.sorter.is_competing(number))
        competing_.push_back(number);
  }

  session::FrameworkExplanation run() {
    session::FrameworkExplanation result;
    result.mutable_framework_id()->set_value(id_.text());
    for (auto& reason : general_reasons())
      result.add_general(std::move(reason));
    for (auto& [number, agent] : state_.agents) {
      with_detail_ = static_cast<size_t>(result.agents_size())
                     < allocation_limits::explained_agents;
      auto [name, detail, withheld] = judge(agent);
      ++verdicts_[name];
      if (with_detail_)
        *result.add_agents() = entry(agent, name, std::move(detail), withheld);
    }
    if (auto rest
        = state_.agents.size() - static_cast<size_t>(result.agents_size()))
      result.add_general("and " + counted(rest, "more agent") + ", not listed");
    result.set_summary(summary());
    return result;
  }

private:
  struct judgement {
    std::string_view name;
    std::string detail;
    std::string withheld = {};
  };

  std::vector<std::string> general_reasons() const {
    std::vector<std::string> reasons;
    std::vector<std::string> suppressed;
    size_t subscribed = 0;
    for (auto& [role, number] : clients_) {
      auto& client = state_.clients.at(number);
      subscribed += client.subscribed;
      if (client.subscribed && client.suppressed)
        suppressed.push_back(role);
    }
    if (!framework_.known)
      reasons.emplace_back("it is not subscribed: only its tasks are left");
    else if (!framework_.connected)
      reasons.emplace_back("it is not connected to the master");
    else if (framework_.paused)
      reasons.emplace_back("its scheduler has not read its earlier events");
    else if (subscribed == 0)
      reasons.emplace_back("it is subscribed in no role");
    // Without a scheduler, what it last asked for explains nothing.
    if (framework_.connected && !suppressed.empty())
      reasons.push_back("it has suppressed offers for "
                        + std::string{suppressed.size() == subscribed
                                        ? "all of its roles: "
                                        : "some of its roles: "}
                        + join(suppressed, ", "));
    if (state_.attached == 0)
      reasons.emplace_back("no agent is attached");
    for (auto number : competing_)
      for (const auto* role = state_.clients.at(number).quota; role != nullptr;
           role = role->parent)
        if (!role->config.limits.empty())
          reasons.push_back(limit_text(*role));
    if (!state_.quota.headroom().empty() && !competing_.empty())
      reasons.push_back(headroom_text());
    return reasons;
  }

  static std::string limit_text(const quota_tracker::node& role) {
    std::vector<std::string> parts;
    for (const auto& [name, limit] : role.config.limits)
      parts.push_back(
        to_string(scalar_amount::of_milli(role.consumed.milli(name))) + " of "
        + to_string(scalar_amount::of_milli(limit)) + " " + name);
    return "role " + role.name
           + " has a limit, and uses, reserves or is offered "
           + join(parts, ", ")
           + (role.held_back.empty() ? ""
                                     : "; " + to_string(role.held_back)
                                         + " is held back for schedulers");
  }

  std::string headroom_text() const {
    auto roles = state_.quota.entitled_roles();
    auto more = roles.size()
                - std::min(roles.size(), allocation_limits::explained_holders);
    roles.resize(roles.size() - more);
    return to_string(state_.quota.headroom()) + std::string{headroom_phrase}
           + join(roles, ", ")
           + (more > 0 ? " and " + counted(more, "more role") : "");
  }

  /// Without labels, which would make it unreadable.
  static std::string reserved_text(const resources& what) {
    std::map<std::string_view, resources> by_role;
    what.for_each_part([&](std::string_view name, const resource_value& value,
                           const resource_tag& tag) {
      by_role[tag.role()] += *resources::of(name, value);
    });
    std::vector<std::string> parts;
    for (const auto& [role, amount] : by_role)
      if (parts.size() < allocation_limits::explained_holders)
        parts.push_back(to_string(amount) + " for " + std::string{role});
    if (by_role.size() > parts.size())
      parts.push_back(counted(by_role.size() - parts.size(), "more role"));
    return join(parts, ", ");
  }

  /// Why `usable` is less than what is free.
  static std::string withheld_text(const allocator_agent& agent,
                                   const allocator_client& client,
                                   const resources& usable) {
    auto rest = agent.account.free().minus_saturated(usable);
    const auto& problems = agent.account.disk_problems();
    auto takes_disks = client.wants->takes_disk_sources;
    auto reserved = rest.filtered([&](const resource_tag& tag) {
      return tag.source() == nullptr
             || (takes_disks && !problems.contains(tag.source()->root));
    });
    std::vector<std::string> reasons;
    if (!reserved.empty())
      reasons.push_back("it is reserved: " + reserved_text(reserved));
    if (takes_disks)
      for (const auto& [root, why] : problems)
        reasons.push_back(
          ("disk " + root).append(" is unusable: ").append(why));
    else if (reserved != rest)
      reasons.emplace_back(
        "mount and path disks need the capability DISK_SOURCES");
    return ", because " + join(reasons, "; ");
  }

  /// Why a filter lasts although the framework wanted none, or a short one.
  static std::string shortest_refusal() {
    return " (a refusal lasts at least "
           + duration_text(allocation_limits::refusal_shortest) + ")";
  }

  /// Follows allocation_state::offer_for.
  judgement judge_in_role(const allocator_agent& agent, client_number number) {
    const auto& client = state_.clients.at(number);
    const auto& free = agent.account.free();
    auto in_role = " in role " + client.role;
    if (client.wants->is_barred_from(agent.traits.get()))
      return {verdict::cannot_confine,
              unconfined_text(*agent.traits, client.role)};
    if (auto why = client.wants->mismatch(agent.hostname, agent.traits.get(),
                                          agent.has_gpus);
        !why.empty())
      return {verdict::constrained, std::string{why} + in_role};
    auto usable = allocation_state::usable_part(agent, client);
    if (!client.wants->is_enough(usable)) {
      if (client.wants->is_enough(free))
        return {verdict::reserved,
                "not offered" + in_role + withheld_text(agent, client, usable)};
      if (client.wants->minimums)
        return {verdict::below_minimum,
                "only " + to_string(usable)
                  + " is free, less than its offer_filters ask for" + in_role
                  + holders(agent)};
      return too_little(agent);
    }
    auto unclaimed = allocation_state::unclaimed_part(agent, client, usable);
    auto held = to_string(usable.minus_saturated(unclaimed))
                + " is held for a waiting demand";
    if (!client.wants->is_enough(unclaimed))
      return {verdict::held, held};
    auto granted = state_.quota.cut(client.quota, unclaimed, agent.disk_turn);
    auto cause
      = granted.limited_by != nullptr
          ? judgement{verdict::quota_limit, limit_text(*granted.limited_by)}
        : granted.cut_for_headroom
          ? judgement{verdict::quota_headroom,
                      with_detail_ ? headroom_text() : ""}
        : unclaimed != usable ? judgement{verdict::held, held}
                              : judgement{};
    if (!client.wants->is_enough(granted.amount))
      return cause;
    const auto* filter
      = state_.filters.find({agent.number, number}, granted.amount);
    if (filter == nullptr || filter->end <= now_)
      return {verdict::offerable, next_in_line(agent)};
    auto text = "for another " + duration_text(filter->end - now_) + in_role
                + ", because it refused "
                + to_string(filter->amount->flattened())
                + (filter->prolonged ? shortest_refusal() : "");
    if (state_.paced.contains(number))
      text += "; its REVIVE calls come too often, and are paced";
    auto withheld = usable != free
                      ? "not offered" + withheld_text(agent, client, usable)
                      : "";
    if (!withheld.empty())
      text += "; " + withheld;
    // What it refused was cut, so quota is what stands in the way.
    if (!cause.name.empty())
      return {cause.name, cause.detail + "; filtered " + text, withheld};
    return {verdict::filtered, text, withheld};
  }

  judgement too_little(const allocator_agent& agent) const {
    if (agent.account.free().empty())
      return {verdict::nothing_free, "nothing is free" + holders(agent)};
    return {verdict::below_minimum,
            "only " + to_string(agent.account.free())
              + " is free, less than cpus:0.01 and less than mem:32"
              + holders(agent)};
  }

  judgement judge(const allocator_agent& agent) {
    if (!agent.account.attached())
      return {verdict::not_attached,
              "it is not attached to the master" + holders(agent)};
    if (!agent.account.problem().empty())
      return {agent.deactivated ? verdict::deactivated : verdict::impaired,
              agent.account.problem()};
    std::string_view first;
    std::vector<std::string> details;
    std::vector<std::string> withheld;
    for (auto client : competing_) {
      auto one = judge_in_role(agent, client);
      if (one.name == verdict::offerable)
        return one;
      first = first.empty() ? one.name : first;
      const auto& part
        = one.name == verdict::reserved ? one.detail : one.withheld;
      if (!part.empty() && std::ranges::count(withheld, part) == 0)
        withheld.push_back(part);
      if (details.empty() || details.back() != one.detail)
        details.push_back(std::move(one.detail));
    }
    if (auto offered = offered_to_it(agent); !offered.empty())
      return {verdict::offered, "on offer to it: " + join(offered, "; ")};
    if (!first.empty())
      return {first, join(details, "; "),
              first == verdict::filtered ? join(withheld, "; ") : ""};
    if (agent.account.enough_free())
      return {verdict::no_role, "no role of the framework wants offers"};
    return too_little(agent);
  }

  std::vector<std::string> offered_to_it(const allocator_agent& agent) const {
    std::vector<std::string> offered;
    for (auto& [role, client] : clients_) {
      auto held = agent.account.holdings().find(client);
      if (held != agent.account.holdings().end()
          && !held->second.offered.empty())
        offered.push_back(to_string(held->second.offered) + " in role " + role);
    }
    return offered;
  }

  /// Who has the agent, the largest part first.
  std::string holders(const allocator_agent& agent) const {
    if (!with_detail_)
      return {};
    std::vector<std::pair<resource_share, std::string>> parts;
    auto add
      = [&](client_number number, const resources& amount, const char* how) {
          if (amount.empty())
            return;
          auto& client = state_.clients.at(number);
          auto who = client.framework == id_
                       ? std::string{"this framework"}
                       : "framework " + client.framework.text();
          parts.emplace_back(
            dominant_share(amount, agent.account.total()).share,
            who + " (role " + client.role + ") " + how + to_string(amount));
        };
    for (auto& [client, held] : agent.account.holdings()) {
      add(client, held.used, "uses ");
      add(client, held.offered, "is offered ");
    }
    std::stable_sort(parts.begin(), parts.end(), [](auto& lhs, auto& rhs) {
      return lhs.first > rhs.first;
    });
    std::string text;
    for (size_t i = 0;
         i < std::min(parts.size(), allocation_limits::explained_holders); ++i)
      text += "; " + parts[i].second;
    if (parts.size() > allocation_limits::explained_holders)
      text
        += "; and "
           + std::to_string(parts.size() - allocation_limits::explained_holders)
           + " more";
    return text;
  }

  std::string next_in_line(const allocator_agent& agent) {
    if (!with_detail_)
      return {};
    auto next = state_.next_for(agent);
    if (!next) // what stood before it is a filter that has just ended
      return "to be offered now";
    auto& client = state_.clients.at(next->client);
    if (client.framework == id_)
      return "next in line: this framework, in role " + client.role;
    auto role = state_.sorter.of_role(client.role);
    auto framework = state_.sorter.of_client(next->client);
    return "next in line: framework " + client.framework.text() + " in role "
           + client.role + " (share of the role " + share_text(role.share)
           + ", of the framework in it " + share_text(framework.share) + ")";
  }

  session::AgentExplanation entry(const allocator_agent& agent,
                                  std::string_view name, std::string detail,
                                  const std::string& withheld) {
    session::AgentExplanation made;
    made.mutable_agent_id()->set_value(agent.id.text());
    made.set_hostname(agent.hostname);
    made.set_verdict(std::string{name});
    made.set_detail(std::move(detail));
    if (!withheld.empty())
      made.set_withheld(withheld);
    *made.mutable_free() = resources_to_wire(agent.account.free());
    return made;
  }

  size_t number_of(std::string_view name) const {
    auto found = verdicts_.find(name);
    return found == verdicts_.end() ? 0 : found->second;
  }

  std::string summary() const {
    if (state_.attached == 0)
      return "It gets no offers: no agent is attached.";
    std::vector<std::string> parts;
    auto add = [&](std::string_view name, const char* text) {
      if (auto count = number_of(name))
        parts.push_back(std::to_string(count) + " " + text);
    };
    add(verdict::offered, "on offer to it");
    if (!competing_.empty()) {
      add(verdict::offerable, "about to be offered to the next in line");
      add(verdict::filtered, "kept from it by its own refusals");
      add(verdict::quota_limit, "kept from it by a quota limit");
      add(verdict::quota_headroom, "kept for the guarantees of other roles");
      add(verdict::cannot_confine,
          "unable to confine a tenant whose policy has no --any-agent");
      add(verdict::held, "held for waiting demands");
      add(verdict::reserved, "reserved for other roles");
      add(verdict::constrained, "ruled out by its constraints or capabilities");
    }
    add(verdict::deactivated, "deactivated");
    add(verdict::nothing_free, "without anything free");
    add(verdict::below_minimum, "with too little free");
    auto agents = "Of " + counted(state_.attached, "attached agent") + ": "
                  + join(parts, ", ") + ".";
    if (competing_.empty()) {
      auto reasons = general_reasons();
      return "It gets no new offers: "
             + (reasons.empty() ? std::string{"it wants none"}
                                : reasons.front())
             + ".";
    }
    if (number_of(verdict::offered) + number_of(verdict::offerable) == 0)
      return "It gets no offers now. " + agents;
    return agents;
  }

  allocation_state& state_;
  const framework_id& id_;
  const allocator_framework& framework_;
  time_point now_;
  std::map<std::string, client_number> clients_;
  std::vector<client_number> competing_;

  /// Whether the agent at hand is listed, and not only counted.
  bool with_detail_ = true;
  std::map<std::string_view, size_t> verdicts_;
};

} // namespace

result<session::FrameworkExplanation> explain(allocation_state& state,
                                              const framework_id& framework,
                                              decline_filters::time_point now,
                                              const std::string& role) {
  if (state.find(framework) == nullptr)
    return fail(errc::not_found,
                "framework " + framework.text()
                  + " is not known to the allocator: it has ended, or never "
                    "subscribed");
  return explainer{state, framework, now, role}.run();
}

result<session::FrameworkExplanation>
allocation_planner::explain(const framework_id& framework, time_point now,
                            const std::string& role) {
  return agora::explain(state_, framework, now, role);
}

} // namespace agora
