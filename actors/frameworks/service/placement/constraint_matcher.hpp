// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_context.hpp"
#include "runtime/pattern/text_pattern.hpp"

#include "agora/v1/offers.pb.h"

#include <map>
#include <vector>

namespace agora::service {

/// The instances that a new one would share its place with. Less is better.
struct crowding {
  /// Of the first GROUP_BY, and summed over the others.
  std::array<size_t, 2> in_groups{};
  size_t on_agent = 0;
  size_t in_zone = 0;

  // NOLINTNEXTLINE(modernize-use-nullptr): clang-tidy 14 misreads this.
  auto operator<=>(const crowding&) const = default;
};

/// Judges offers by a spec's constraints. As in Marathon, only instances of the
/// same configuration count, so that an upgrade can start beside the old one.
/// For a resident service, its reservations count in their place.
class constraint_matcher {
public:
  constraint_matcher(const Spec& spec, const service_context& context,
                     const service_entry& service);

  /// The index of the first constraint that the offer's agent violates; -1 if
  /// there is none. One more than the last: the agent is in another region,
  /// which takes a constraint on @region.
  int first_violated(const v1::Offer& offer) const;

  crowding crowding_at(const v1::Offer& offer) const;

  /// Counts an instance on the offer's agent, and notes its place in `record`.
  void place(const v1::Offer& offer, InstanceRecord& record);

private:
  struct rule {
    const Constraint* constraint = nullptr;
    text_pattern pattern = {};
    size_t number = 0;
    /// Instances by the field's value.
    std::map<std::string, size_t> counts = {};

    bool allows(const std::string& value) const;
  };

  /// A stopping instance counts only towards UNIQUE and MAX_PER.
  void count(const InstanceRecord& record);

  std::vector<rule> rules_;
  std::map<std::string, size_t> by_agent_;
  std::map<std::string, size_t> by_zone_;
  /// Empty if any region will do.
  std::string only_region_;
};

/// "hostname:UNIQUE", "rack:LIKE:r[12]".
std::string describe_constraint(const Constraint& constraint);

} // namespace agora::service
