// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/replication/log_replica_actor.hpp"

#include <string>

namespace agora {

/// Keeps a session to this address open.
void dial_member(log_replica_ptr self, const std::string& address);

/// Who has answered at an address that is dialed, and still does; null if
/// nobody.
const replica_introduction* answers_at(const log_replica_state& state,
                                       const std::string& address);

/// Dials the members as the log has them now, where it says and where this node
/// was told that they are, and nobody else.
void follow_members(log_replica_ptr self);

/// A leader has the log say where members are that have moved: itself, and who
/// is reached only where this node was told that it is. So agents and
/// frameworks hear of it, and members that were not told.
void log_moves(log_replica_ptr self);

/// A session is open: says who this member is.
void greet(log_replica_ptr self, const session_actor& session);

/// Whether `who` has the log that this member has. All that members tell each
/// other relies on it.
/// @returns errc::wrong_cluster: it is another cluster's, or another branch of
///          this one's.
status check_same_log(const replica_introduction& who,
                      const replicated_log& own);

/// The peer has said who it is.
/// @returns why it is none to talk to: errc::malformed_message,
///          errc::wrong_cluster, errc::conflict; errc::already_exists: another
///          one with its number is connected.
status take_greeting(log_replica_ptr self, session_number number,
                     const session::ReplicaHello& hello);

/// This member belongs to a cluster from now on: tells all peers.
void introduce_anew(log_replica_ptr self);

/// Belongs to the cluster of `leader`, which has taken it in.
void join_cluster(log_replica_ptr self, const replica_introduction& leader);

/// Asks the other members for their reports, at most once a second.
void ask_for_node_reports(log_replica_ptr self);

/// Takes a member's report, or answers its request for one.
void take_node_report(log_replica_ptr self, const replica_introduction& who,
                      const std::string& message);

} // namespace agora
