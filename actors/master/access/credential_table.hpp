// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/cluster_key.hpp"
#include "storage/cluster/cluster_state.hpp"

#include <map>
#include <set>

namespace agora {

/// The id of a new stored token. It begins with the time, from which a standby
/// can tell whether the token may be newer than its state.
std::string make_token_id(wall_time now);

/// The id of the token that this task of a managed framework's scheduler has.
std::string scheduler_token_id(const std::string& framework,
                               const std::string& task);

/// Which credentials are valid: an immutable extract of the cluster's state, so
/// that the threads of the network need not ask the master actor.
class credential_table {
public:
  /// Knows nothing yet.
  credential_table() = default;

  /// @param is_current Whether `state` is a leader's, with all entries applied.
  credential_table(const cluster_state& state, bool is_current);

  /// Notes the tokens that have ended since `earlier`. By its time alone, a
  /// standby takes a login that ended within seconds for one still to arrive.
  void note_ended_tokens(const credential_table& earlier);

  /// @param audience The agent that was shown the token; empty for any other.
  /// @returns errc::unauthenticated with the reason, or errc::not_leader if
  /// this
  ///          master may not know the token yet.
  result<session::Principal> check_token(const cluster_key& key,
                                         std::string_view token,
                                         std::string_view audience,
                                         wall_time now) const;

  /// Whether a principal that was proven is still valid. Fails likewise.
  status check_claims(const session::Principal& claims, wall_time now) const;

  /// Whether the log would take a record of this credential, and has none with
  /// these hosts.
  bool lacks(const session::Principal& holder) const;

  /// The revoked ids that a server's certificate may have as its CN.
  const std::vector<std::string>& revoked_servers() const {
    return revoked_servers_;
  }

  /// The users that policies give to `role` and the roles below it.
  std::set<std::string> users_within(std::string_view role) const;

private:
  status check_scheduler(const session::Principal& claims) const;
  status check_login(const session::Principal& claims, wall_time now) const;
  status unknown(const std::string& id, wall_time now) const;

  bool is_current_ = false;
  bool has_key_ = false;
  int64_t as_of_ns_ = 0;
  std::map<std::string, session::StoredToken> tokens_;
  std::set<std::string> revoked_;
  /// Only those whose time does not show that this state includes them.
  std::set<std::string> ended_;
  std::vector<std::string> revoked_servers_;
  /// The ids of running schedulers' tokens, with their agents' certificates.
  std::map<std::string, std::string> schedulers_;
  std::map<std::string, std::vector<std::string>> users_;
};

/// The managed framework whose scheduler `task` runs; null for any other task.
const framework_record* framework_run_by(const task_record& task);

} // namespace agora
