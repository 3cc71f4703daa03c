// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/messaging/address.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace agora {

/// Whom a tool dials next, until it has found the node that answers its
/// questions: the master that leads, or the only node it was told of. A plain
/// value; tool_session_actor dials and waits.
///
/// Nodes are tried in turn; a master that does not lead may name the one that
/// does, which is tried next. That one's word about a third is not taken: two
/// masters that each believe in the other must not keep a tool from asking
/// further.
class leader_search {
public:
  /// Before a node is tried that was tried before.
  static constexpr std::chrono::milliseconds pause_between{100};

  /// Nodes that were named by others are remembered among so many.
  static constexpr size_t named_limit = 16;

  /// Of a master that runs, an answer takes a few round trips.
  static constexpr std::chrono::milliseconds first_patience{500};

  /// @param nodes At least one.
  explicit leader_search(std::vector<node_address> nodes);

  // -- inputs -----------------------------------------------------------------

  /// next() could not be reached; `reason` names it.
  void not_reached(status reason);

  /// next() has not answered within its patience(): others may be quicker. It
  /// gets another chance, with more patience, if none of them answers.
  void too_slow();

  /// next() does not lead, and says that `leader` does: HOST:PORT, or empty.
  /// What is no address counts as empty.
  void not_leader(std::string_view leader);

  /// next() has answered, or nobody waits any more: the search is over. The
  /// next one begins where this one has ended.
  void end();

  // -- outputs ----------------------------------------------------------------

  const std::vector<node_address>& nodes() const {
    return nodes_;
  }

  const node_address& next() const {
    return next_;
  }

  /// For next() to answer before another one is tried; nothing if there is no
  /// other, or it was given up before and no other has answered: then as long
  /// as connections may take.
  std::optional<std::chrono::milliseconds> patience() const;

  /// How long to wait before next() is tried.
  std::chrono::milliseconds pause() const {
    return pause_;
  }

  /// Whether all nodes were tried, and not one was reached: it is no use to go
  /// on. Where masters are reached, one may lead soon.
  bool hopeless() const;

  /// Whether a master has answered that it does not lead.
  bool reached() const {
    return reached_;
  }

  /// Why the search has failed, as far as it has come: errc::not_leader, with
  /// the names of who was asked; or the reasons why nodes were not reached,
  /// with the last one's code.
  status outcome() const;

private:
  struct attempt {
    node_address node;
    /// Success if it was reached, and does not lead.
    status reason;
    /// It was left before it could answer.
    bool cut_short = false;
  };

  void note(status reason, bool cut_short = false);
  void take_turn();
  bool tried(const node_address& node) const;
  const attempt* last_attempt(const node_address& node) const;

  std::vector<node_address> nodes_;
  size_t turn_ = 0;
  node_address next_;
  /// Whether next_ was named by another one.
  bool named_ = false;
  std::chrono::milliseconds pause_{};

  // -- of this search ---------------------------------------------------------
  bool reached_ = false;
  /// How often a node was too slow.
  int timeouts_ = 0;
  /// The last attempt of each node.
  std::vector<attempt> attempts_;
};

} // namespace agora
