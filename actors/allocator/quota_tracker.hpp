// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/share_sorter.hpp"
#include "runtime/resources/role_config.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace agora {

/// Counts what roles consume, and cuts offers to their limits and to the
/// headroom that unmet guarantees need. It does nothing while no role has a
/// quota.
///
/// A role consumes what is reserved for it and the roles below it, and what
/// they use or are offered besides. Its `slack` is the part of its guarantee
/// that is neither consumed nor needed by the guarantees below it. The headroom
/// is the sum of all slack. So a client may take the slack of its role and of
/// the roles above it, and what is free beyond the headroom: the surplus.
class quota_tracker {
public:
  /// A role that has a quota, or lies above one.
  struct node {
    std::string name;
    node* parent = nullptr;
    role_config config = {};
    quantities consumed = {};
    quantities slack = {};
    /// The sum of the slack of all roles below it.
    quantities below = {};
    /// The part of that which schedulers' roles have. It counts against limits.
    quantities held_back = {};
    /// What a starving demand waits for. It counts against limits only.
    quantities earmarked = {};
    share_sorter::quota_state state = {};
    struct amounts {
      quantities consumed;
      quantities slack;
      quantities held_back;
    };
    /// Set from its first change after a plan: as it was before that.
    std::optional<amounts> planned = {};
  };

  /// Begins anew: nothing is consumed, and nothing is free.
  void configure(const role_configs& roles, share_sorter& sorter);

  bool enabled() const {
    return !nodes_.empty();
  }

  /// The nearest node at or above `role`; null if there is none. Valid until
  /// the next configure.
  node* find(std::string_view role);

  /// A client within `role` uses or is offered more (`sign` 1), or less (-1).
  void count_held(node* role, const resources& amount, int sign,
                  share_sorter& sorter);

  /// An agent with this total comes (`sign` 1) or goes (-1).
  void count_total(const resources& total, int sign, share_sorter& sorter);

  /// What is free and unreserved of an active agent has changed.
  void count_free(const quantities& before, const quantities& after);

  /// A demand of `role` holds more (`sign` 1) or less (-1). That counts as
  /// consumed and as not free, even before it is offered.
  void count_claim(node* role, const resources& claim, int sign,
                   share_sorter& sorter);

  /// Changes node::earmarked of `role` and of the roles above it.
  void count_earmarked(std::string_view role, const quantities& amount,
                       int sign);

  /// So much of the headroom can be had back from preemptible tasks.
  void set_lent(quantities lent) {
    lent_ = std::move(lent);
  }

  /// What is free or lent, and not claimed.
  quantities available() const;

  /// What the limit of `role` forbids of `claim` to a client in `client`.
  static quantities above_limit(const node* client, const node& role,
                                const resources& claim);

  /// How much of an unreserved resource the headroom leaves to a client.
  int64_t beside_headroom(const node* role, std::string_view name) const;

  /// What a client may be offered of what it could use.
  struct grant {
    resources amount;
    /// The role whose limit has cut it; null for none.
    const node* limited_by = nullptr;
    bool cut_for_headroom = false;
    /// It has something that an unmet guarantee of the client lacks.
    bool guaranteed = false;
  };

  /// Empty if quota leaves no cpus or no mem, and nothing is reserved: no task
  /// could use the rest.
  /// @param disk_turn Chooses which disks get the room that quota leaves.
  grant cut(const node* role, const resources& usable,
            uint32_t disk_turn = 0) const;

  /// Whether only clients with an unmet guarantee get unreserved resources.
  bool has_no_surplus() const;

  const quantities& headroom() const {
    return headroom_;
  }

  /// The roles that the headroom is kept for, in order.
  std::vector<std::string> entitled_roles() const;

  /// Whether any client may take more of an agent than after the last plan.
  bool has_surplus_grown() const;

  /// The roles whose clients may.
  std::vector<const node*> grown_roles() const;

  bool has_grown(const node& role) const;

  /// No client can be offered any agent now.
  void mark_planned();

private:
  /// Adds to the consumption of `role` and of the roles above it whose names
  /// are longer than `stop`.
  void consume(node* role, size_t stop, const quantities& amount, int sign,
               share_sorter& sorter);

  node& make_node(std::string_view role);
  int64_t surplus(std::string_view name) const;
  int64_t planned_surplus(std::string_view name) const;

  /// The headroom, and what is claimed.
  int64_t kept(std::string_view name) const;

  bool is_exhausted(const node* role) const;

  std::map<std::string, node, std::less<>> nodes_;
  quantities headroom_;
  quantities free_;
  /// The largest guarantees, and what is claimed of these resources.
  quantities guaranteed_;
  quantities claimed_;
  quantities lent_;
  /// No agent has more, so room beyond this changes no offer.
  quantities largest_;
  quantities planned_headroom_;
  quantities planned_free_;
  std::vector<node*> changed_;
};

} // namespace agora
