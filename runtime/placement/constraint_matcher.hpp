// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/pattern/text_pattern.hpp"

#include "agora/v1/demands.pb.h"
#include "agora/v1/offers.pb.h"

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace agora::placement_rules {

/// A constraint with Marathon's operators, on an attribute of agents or on
/// "hostname", "@zone", "@region", "@architecture" or "@cgroups".
struct constraint {
  /// In the order of v1::Demand::Constraint::Kind.
  enum class kind : uint8_t {
    unique,
    cluster,
    group_by,
    like,
    unlike,
    max_per,
    is
  };

  std::string field;
  kind what = kind::unique;
  std::string value = {};
};

/// Where a task is, as far as constraints and spreading care.
struct task_place {
  std::string agent;
  std::optional<std::string> zone = {};
  /// The agent's value of each constraint's field.
  std::vector<std::string> values = {};
};

/// The tasks that a new one would share its place with. Less is better.
struct crowding {
  /// Of the first GROUP_BY, and summed over the others.
  std::array<size_t, 2> in_groups{};
  size_t on_agent = 0;
  size_t in_zone = 0;

  // NOLINTNEXTLINE(modernize-use-nullptr): clang-tidy 14 misreads this.
  auto operator<=>(const crowding&) const = default;
};

/// Judges offers by constraints and by the places of a task's peers.
class constraint_matcher {
public:
  /// @param home_region Empty if any region will do.
  explicit constraint_matcher(std::vector<constraint> constraints = {},
                              std::string home_region = {});

  /// With the demand's peers. Its kinds must be known.
  explicit constraint_matcher(const v1::Demand& demand);

  /// Adds the constraints, their peers and the region to a demand.
  void describe(v1::Demand& demand) const;

  /// The index of the first constraint that the offer's agent violates; -1 if
  /// there is none. One more than the last: the agent is in another region,
  /// which takes a constraint on @region.
  int first_violated(const v1::Offer& offer) const;

  crowding crowding_at(const v1::Offer& offer) const;

  task_place place_of(const v1::Offer& offer) const;

  /// A stopping peer counts only towards UNIQUE and MAX_PER.
  void add_peer(const task_place& place, bool is_stopping = false);

private:
  struct rule : constraint {
    text_pattern pattern = {};
    size_t number = 0;
    /// Peers by the field's value.
    std::map<std::string, size_t> counts = {};

    bool allows(const std::string& offered) const;
  };

  std::vector<rule> rules_;
  std::map<std::string, size_t> by_agent_;
  std::map<std::string, size_t> by_zone_;
  /// Empty if any region will do.
  std::string only_region_;
};

/// The agent's value of a constraint's field, if it has one.
std::optional<std::string> field_of(const v1::Offer& offer,
                                    const std::string& field);

/// An offer with only what constraints read of `agent`, an AgentInfo or Offer.
template <class Agent>
v1::Offer bare_offer(const Agent& agent) {
  v1::Offer place;
  place.set_hostname(agent.hostname());
  *place.mutable_attributes() = agent.attributes();
  *place.mutable_domain() = agent.domain();
  if constexpr (requires { agent.features(); })
    *place.mutable_features() = agent.features();
  return place;
}

} // namespace agora::placement_rules
