// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/ids.hpp"
#include "runtime/resources/quantities.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

namespace agora {

/// Names one framework in one role: who competes for offers. Never reused.
using client_number = uint32_t;

/// Who is next, by weighted dominant resource fairness in the tree of roles: at
/// each level the role with the lowest share for its weight, and at the end the
/// framework with the lowest share. A role's own frameworks compete with its
/// child roles as one child of weight 1. Of equal shares, the one whose last
/// turn is longest ago comes first, then by name. Knows nothing of agents,
/// filters or time.
///
/// A change of one allocation costs O(depth log n); a change of the total or of
/// weights makes the next question sort anew, once.
class share_sorter {
public:
  /// What quota says of a role and all below it.
  struct quota_state {
    /// It has a guarantee that is not met.
    bool entitled = false;
    /// It has reached a limit: `first` passes over it.
    bool exhausted = false;

    bool operator==(const quota_state&) const = default;
  };

  /// Adds a client that holds nothing and does not compete.
  client_number add(const framework_id& framework, const std::string& role);

  /// Removes a client, which must hold nothing.
  void remove(client_number number);

  /// Whether the client is to be found by `first`.
  void set_competing(client_number number, bool competing);

  bool is_competing(client_number number) const;

  /// All that compete, by number.
  const std::vector<client_number>& competing() const {
    return competing_;
  }

  /// Appends those that compete in `role` and below it, exhausted or not.
  void add_competing_within(std::string_view role,
                            std::vector<client_number>& to) const;

  /// What the client holds grows.
  /// @param is_turn It was offered this: of equals, it is last now.
  void allocate(client_number number, const quantities& amount,
                bool is_turn = false);

  void release(client_number number, const quantities& amount);

  /// What exists grows, or shrinks.
  void add_total(const quantities& amount);
  void remove_total(const quantities& amount);

  /// Replaces all weights, and forgets all quota states.
  void configure(std::map<std::string, int64_t, std::less<>> weights_milli);

  void set_quota_state(const std::string& role, quota_state state);

  /// The first competing client, in order, for which `accepts(client_number)`.
  /// @param only_entitled Looks only within roles that are entitled.
  template <class Predicate>
  std::optional<client_number> first(Predicate accepts,
                                     bool only_entitled = false) {
    sort();
    return first_below(*root_, accepts, only_entitled);
  }

  /// Whether `lhs` comes before `rhs`.
  bool precedes(client_number lhs, client_number rhs);

  /// What a client or a role holds, and its share, regardless of weights.
  struct standing {
    quantities allocated;
    resource_share share;
  };

  standing of_client(client_number number) const;

  /// With the roles below it. A role that no client is in has nothing.
  standing of_role(const std::string& role) const;

  /// The sums of all clients of a framework.
  standing of_framework(const std::vector<client_number>& clients) const;

  /// The roles that have clients, and those above them, in order.
  std::vector<std::string> roles() const;

private:
  struct node;

  struct by_rank {
    bool operator()(const node* lhs, const node* rhs) const;
  };

  using ranking = std::set<node*, by_rank>;

  /// A role, the group of a role's own frameworks, or a client.
  struct node {
    uint64_t weighted = 0;
    resource_share share;
    uint64_t last_turn = 0;
    /// A role's whole path; empty for a group; a client's framework.
    std::string name;
    node* parent = nullptr;
    size_t depth = 0;
    quantities allocated;
    int64_t weight_milli = 1000;
    quota_state quota;
    /// 0 unless it is a client.
    client_number client = 0;
    bool is_competing = false;
    /// Of a role: the group of its own frameworks, while it has any.
    std::unique_ptr<node> group;
    std::set<node*> children;
    /// The children that lead to a competing client, and those of them that
    /// lead to one within an entitled role.
    ranking ready;
    ranking entitled;
    /// Where it stands in these two of its parent.
    std::optional<ranking::iterator> in_ready;
    std::optional<ranking::iterator> in_entitled;
  };

  template <class Predicate>
  static std::optional<client_number>
  first_below(const node& at, Predicate& accepts, bool only_entitled) {
    if (at.client != 0)
      return accepts(at.client) ? std::optional{at.client} : std::nullopt;
    only_entitled = only_entitled && !at.quota.entitled;
    for (const auto* child : only_entitled ? at.entitled : at.ready)
      if (auto found = first_below(*child, accepts, only_entitled))
        return found;
    return std::nullopt;
  }

  node& role_node(std::string_view role);
  void read_settings(node& role) const;
  static void adopt(node& parent, node& child);
  static void add_competing_below(const node& at,
                                  std::vector<client_number>& to);

  /// Applies `change` to a node and all above it, and keeps the order.
  template <class Change>
  void update(node& from, Change change);

  /// Computes the node's rank, and puts it where it belongs in its parent.
  void place(node& at, ranking::node_type ready, ranking::node_type entitled);

  void sort();
  void sort_below(node& at);

  std::unique_ptr<node> root_ = std::make_unique<node>();
  std::map<std::string, node, std::less<>> roles_;
  std::unordered_map<client_number, node> clients_;
  std::vector<client_number> competing_;
  std::map<std::string, int64_t, std::less<>> weights_;
  std::map<std::string, quota_state, std::less<>> quota_states_;
  quantities total_;
  /// The shares or the settings are old; sort() makes them new.
  bool unsorted_ = false;
  client_number last_number_ = 0;
  uint64_t turns_ = 0;
};

} // namespace agora
