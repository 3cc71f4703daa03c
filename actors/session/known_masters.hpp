// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "actors/session/leader_choice.hpp"
#include "runtime/messaging/address.hpp"

#include "agora/session/common.pb.h"

#include <cstddef>
#include <string>
#include <vector>

namespace agora {

/// A node that is dialed, and the connector that does it.
struct dialed_node {
  node_address address;
  connector_actor by;
};

/// To which masters an owner keeps sessions: those that it was told of at its
/// start, and those that the cluster itself names. Masters may be added and
/// removed while an agent or a framework runs; it follows them without being
/// started again. A plain value; its owner dials.
class known_masters {
public:
  /// So many at most; of further ones that are named, nothing is made.
  static constexpr size_t limit = leader_choice::sessions_limit;

  struct changes {
    /// To be dialed at once; what does it is given to `dialed`.
    std::vector<node_address> dial;
    /// Of masters that were named once and are not any more: to be ended.
    std::vector<connector_actor> end;
  };

  /// Those that the owner was told of: they are dialed for ever, whatever the
  /// cluster says, so that an owner never loses its way back.
  void told(std::vector<dialed_node> nodes);

  /// One of the masters has said who they all are. The one that the owner works
  /// with is believed; what one says that does not lead may be old: it ends
  /// nothing, and counts while the owner knows of no leader. What is no address
  /// is passed over; of an empty list nothing follows.
  /// @param leader_known Whether the owner works with a master that leads.
  /// @param by_leader Whether it is that one that has said it.
  changes said(const session::Leadership& what, bool leader_known,
               bool by_leader);

  /// The owner knows of no leader now. Another one may lead that this owner was
  /// never told of, because its link to the old one had been dead for a while:
  /// what others have said meanwhile counts.
  /// @returns whom to dial.
  std::vector<node_address> leader_lost();

  void dialed(std::vector<dialed_node> nodes);

  std::vector<node_address> told_addresses() const;

  /// Those of `named` that are not dialed yet, within the limit.
  std::vector<node_address>
  unknown_of(const std::vector<node_address>& named) const;

  /// All connectors.
  template <class F>
  void for_each(F&& visit) const {
    for (auto* nodes : {&told_, &named_})
      for (auto& node : *nodes)
        visit(node.by);
  }

private:
  changes learn(const std::vector<node_address>& named);

  static const dialed_node* find(const std::vector<dialed_node>& nodes,
                                 const node_address& address);

  std::vector<dialed_node> told_;
  std::vector<dialed_node> named_;
  /// What was said last by one that does not lead, while another one did.
  std::vector<node_address> heard_;
};

} // namespace agora
