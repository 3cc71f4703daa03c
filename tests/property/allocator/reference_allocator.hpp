// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/allocation_limits.hpp"
#include "actors/allocator/allocation_planner.hpp"
#include "runtime/resources/dominant_share.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace agora::test {

/// The allocator's rules in their slowest form: no index, no memory of what
/// has changed; every plan looks at every agent, framework and filter. For
/// scalars and volumes only.
class reference_allocator {
public:
  using time_point = allocation_planner::time_point;
  using client = std::pair<std::string, std::string>; // framework, role

  struct holding {
    resources offered;
    resources used;
    bool untouched = true;
  };

  struct agent {
    std::string id;
    bool attached = true;
    resources total;
    std::map<client, holding> held;
    std::set<client> passed;
    /// Counts agents in the order of their first attachment.
    int number = 0;
    bool deactivated = false;
    bool remote = false;

    resources free() const {
      auto rest = total;
      for (auto& [who, part] : held) {
        rest -= part.offered;
        rest -= part.used;
      }
      return rest;
    }
  };

  struct subscription {
    bool connected = false;
    bool suppressed = false;
    bool region_aware = false;
    /// In place of the default minimum, if set.
    std::optional<int64_t> least_cpus_milli;
    int turn = 0;
  };

  struct filter {
    client who;
    std::string agent;
    resources amount;
    time_point end;
  };

  std::vector<agent> agents; // in the order of attachment
  std::map<client, subscription> clients;
  std::vector<filter> filters;
  std::map<std::string, int> role_turns;
  int turns = 0;
  role_configs roles;
  int ring_start = 0;

  agent* find(const std::string& id) {
    auto found = std::find_if(agents.begin(), agents.end(), [&](auto& a) {
      return a.id == id;
    });
    return found == agents.end() ? nullptr : &*found;
  }

  void drop_filters(const client& who) {
    std::erase_if(filters, [&](auto& f) {
      return f.who == who;
    });
  }

  bool competes(const client& who) const {
    auto& it = clients.at(who);
    return it.connected && !it.suppressed;
  }

  bool filtered(const client& who, const agent& of,
                const resources& amount) const {
    return std::any_of(filters.begin(), filters.end(), [&](auto& f) {
      return f.who == who && f.agent == of.id && f.amount.contains(amount);
    });
  }

  bool enough(const client& who, const resources& amount) const {
    if (auto least = clients.at(who).least_cpus_milli)
      return !amount.empty() && amount.cpus().milli() >= *least;
    return amount.cpus().milli() >= allocation_limits::offerable_cpus_milli
           || amount.mem().milli() >= allocation_limits::offerable_mem_milli;
  }

  /// Of all clients for which `counts` is true.
  template <class Predicate>
  resource_share share_of(Predicate counts) const {
    resources total;
    resources has;
    for (const auto& a : agents) {
      if (a.attached)
        total += a.total.flattened();
      for (const auto& [holder, part] : a.held) {
        if (counts(holder)) {
          has += part.offered.flattened();
          has += part.used.flattened();
        }
      }
    }
    return dominant_share(has, total).share;
  }

  /// The client's place at each level of the tree, from the top.
  auto rank(const client& who) {
    std::vector<std::tuple<uint64_t, resource_share, int, std::string>> levels;
    levels.emplace_back(0, share_of([&](const client& other) {
                          return other == who;
                        }),
                        clients.at(who).turn, who.first);
    auto own = share_of([&](const client& other) {
      return other.second == who.second;
    });
    levels.emplace_back(own.weighted(1000), own, role_turns[who.second + "/."],
                        "");
    for (std::string_view role = who.second; !role.empty();
         role = parent_role(role)) {
      auto share = share_of([&](const client& other) {
        return is_within_role(other.second, role);
      });
      auto config = roles.find(role);
      levels.emplace_back(share.weighted(config != roles.end()
                                           ? config->second.weight_milli
                                           : 1000),
                          share, role_turns[std::string{role}], role);
    }
    std::reverse(levels.begin(), levels.end());
    return levels;
  }

  static resources reserved_within(const resources& amount,
                                   std::string_view role, bool within = true) {
    return amount.filtered([&](const resource_tag& tag) {
      return is_within_role(tag.role(), role) == within;
    });
  }

  int64_t consumed(const std::string& role, std::string_view name) const {
    int64_t sum = 0;
    for (const auto& a : agents) {
      sum += reserved_within(a.total, role).scalar(name).milli();
      for (const auto& [holder, part] : a.held)
        if (is_within_role(holder.second, role))
          for (const auto* amount : {&part.offered, &part.used})
            sum += reserved_within(*amount, role, false).scalar(name).milli();
    }
    return sum;
  }

  /// What must stay free for the guarantees within `role`, if the role `sated`
  /// had consumed all that it could.
  int64_t headroom(const std::string& role, std::string_view name,
                   const std::string& sated = {}) const {
    std::set<std::string> children;
    for (const auto& entry : roles)
      for (std::string_view at = entry.first; !at.empty(); at = parent_role(at))
        if (parent_role(at) == role)
          children.emplace(at);
    int64_t below = 0;
    for (const auto& child : children)
      below += headroom(child, name, sated);
    auto config = roles.find(role);
    if (config == roles.end() || is_within_role(sated, role))
      return below;
    return std::max(below, config->second.guarantees.milli(name)
                             - consumed(role, name));
  }

  int64_t entitlement(const client& who, std::string_view name) const {
    return headroom("", name) - headroom("", name, who.second);
  }

  /// What the roles of schedulers below `limited` lack of their guarantees;
  /// with `only`, that one role.
  int64_t held_back(const std::string& limited, std::string_view name,
                    const std::string& only = {}) const {
    int64_t sum = 0;
    for (const auto& [role, config] : roles)
      if (config.is_for_scheduler && is_within_role(parent_role(role), limited)
          && (only.empty() || only == role))
        sum += headroom(role, name);
    return sum;
  }

  /// How much more of a resource with this tag the client may get, besides
  /// `taken`.
  int64_t room(const client& who, std::string_view name,
               const resource_tag& tag, const resources& taken) const {
    auto most = INT64_MAX;
    for (const auto& [role, config] : roles)
      if (auto limit = config.limits.find(name);
          limit != config.limits.end() && is_within_role(who.second, role)
          && !is_within_role(tag.role(), role))
        most = std::min(
          most,
          held_back(role, name, who.second)
            + std::max<int64_t>(
              limit->second - consumed(role, name) - held_back(role, name), 0)
            - reserved_within(taken, role, false).scalar(name).milli());
    if (auto kept = headroom("", name); kept > 0 && !tag.is_reserved()) {
      int64_t free = 0;
      for (const auto& a : agents)
        free += a.attached && !a.deactivated
                  ? a.free().unreserved().scalar(name).milli()
                  : 0;
      most = std::min(most, entitlement(who, name)
                              + std::max<int64_t>(free - kept, 0));
    }
    return std::max<int64_t>(most, 0);
  }

  static resources usable(const client& who, const agent& of) {
    return of.free().filtered([&](const resource_tag& tag) {
      return is_within_role(who.second, tag.role());
    });
  }

  /// Empty if the client cannot be offered the agent.
  resources offer_for(const client& who, const agent& of) const {
    auto all = usable(who, of);
    if (!of.attached || of.deactivated || !competes(who)
        || (of.remote && !clients.at(who).region_aware) || all.empty()
        || (!all.has_reservations()
            && (room(who, "cpus", {}, {}) == 0
                || room(who, "mem", {}, {}) == 0)))
      return {};
    resources taken;
    for (std::string_view role = who.second;; role = parent_role(role)) {
      all.for_each_part([&](std::string_view name, const resource_value& value,
                            const resource_tag& tag) {
        if (tag.role() != role)
          return;
        auto there = std::get<scalar_amount>(value).milli();
        auto allowed = std::min(there, room(who, name, tag, taken));
        if (allowed == there || tag.volume() == nullptr)
          taken += *resources::of(name, scalar_amount::of_milli(allowed), tag);
      });
      if (role.empty())
        break;
    }
    return enough(who, taken) && !filtered(who, of, taken) ? taken
                                                           : resources{};
  }

  /// Who can be offered the agent.
  std::vector<client> able(const agent& of) const {
    std::vector<client> found;
    for (const auto& [who, it] : clients)
      if (!offer_for(who, of).empty())
        found.push_back(who);
    return found;
  }

  client next_of(const agent& of, const std::vector<client>& candidates) {
    auto order = [&](const client& who) {
      auto guaranteed = false;
      offer_for(who, of).unreserved().for_each(
        [&](std::string_view name, const resource_value&) {
          guaranteed = guaranteed || entitlement(who, name) > 0;
        });
      return std::tuple{of.passed.contains(who), !guaranteed, rank(who)};
    };
    std::map<decltype(order(candidates.front())), client> ordered;
    for (const auto& who : candidates)
      ordered.emplace(order(who), who);
    return ordered.begin()->second;
  }

  std::vector<std::tuple<client, std::string, resources>> plan(time_point now) {
    std::erase_if(filters, [&](auto& f) {
      return f.end <= now;
    });
    std::vector<agent*> ring;
    ring.reserve(agents.size());
    for (auto& of : agents)
      ring.push_back(&of);
    std::stable_partition(ring.begin(), ring.end(), [this](const agent* of) {
      return of->number > ring_start;
    });
    std::vector<std::tuple<client, std::string, resources>> offers;
    for (auto* of : ring) {
      for (auto candidates = able(*of); !candidates.empty();
           candidates = able(*of)) {
        auto next = next_of(*of, candidates);
        auto amount = offer_for(next, *of);
        if (of->passed.contains(next))
          of->passed.clear();
        if (amount != usable(next, *of))
          ring_start = of->number;
        auto& part = of->held[next];
        if (part.offered.empty())
          part.untouched = true;
        part.offered += amount;
        clients.at(next).turn = role_turns[next.second + "/."] = ++turns;
        for (std::string_view role = next.second; !role.empty();
             role = parent_role(role))
          role_turns[std::string{role}] = turns;
        offers.emplace_back(next, of->id, amount);
      }
    }
    return offers;
  }
};

} // namespace agora::test
