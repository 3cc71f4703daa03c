// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "actors/session/known_masters.hpp"
#include "actors/session/leader_choice.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace agora {

/// The sessions of an agent or a framework driver to the masters: one to each,
/// all idle but the leader's. It dials and closes as known_masters and
/// leader_choice decide. Its owner calls `follow` after each input.
class master_sessions {
public:
  using time_point = leader_choice::time_point;

  /// Spawns a connector for each address, or for each configured master if
  /// there is no address.
  using dial_function
    = std::function<std::vector<dialed_node>(std::vector<node_address>)>;

  /// Dials the configured masters, and later those that the cluster names.
  /// @param outdated_timeout If set, a session is closed after its master has
  ///        led with an old epoch for so long: the next introduction tells it.
  void start(dial_function connect,
             std::optional<std::chrono::milliseconds> outdated_timeout = {});

  /// @returns false if there are too many sessions; this one is then closed.
  bool opened(const session_up& up, const session_actor& handle,
              time_point now);
  void closed(session_number number, time_point now);
  void said(session_number number, const session::Leadership& what,
            time_point now);
  void not_reached(const dial_failed& failure);

  /// The owner has obeyed this epoch, perhaps before a restart.
  void obeyed(epoch of, time_point now) {
    choice_.obeyed(of, now);
  }

  /// The leader has accepted the owner, perhaps after winning a newer epoch.
  void accepted(epoch with, time_point now);

  /// For a change of cluster: the epochs of two clusters do not compare.
  void forget_epochs(time_point now);

  void due(time_point now);
  std::optional<time_point> next_deadline() const;

  /// Leaves a master that no longer leads and, if `may_attach`, turns to the
  /// one that does. @returns whether `leader` has changed.
  bool follow(bool may_attach = true);

  /// The master that the owner works with; number 0 if there is none.
  const leader_session& leader() const {
    return leader_;
  }

  /// Null if there is no leader.
  session_actor to_leader() const {
    return find(leader_.number);
  }

  /// Null if the session is not open.
  session_actor find(session_number number) const;

  size_t size() const {
    return sessions_.size();
  }

  const known_masters& known() const {
    return known_;
  }

private:
  void dial(std::vector<node_address> addresses);
  void choice_changed(session_number number, epoch claimed, time_point now);

  dial_function dial_;
  std::optional<std::chrono::milliseconds> outdated_timeout_;
  known_masters known_;
  leader_choice choice_;
  leader_session leader_;
  std::map<session_number, session_actor> sessions_;
  /// When the sessions of outdated masters are closed.
  std::map<session_number, time_point> outdated_;
  /// The addresses that were warned of since a session last ended.
  std::set<std::string> unreached_;
};

} // namespace agora
