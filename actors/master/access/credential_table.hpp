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

/// Which credentials are valid: an immutable extract of the cluster's state, so
/// that the threads of the network need not ask the master actor.
class credential_table {
public:
  /// Knows nothing yet.
  credential_table() = default;

  /// @param is_current Whether `state` is a leader's, with all entries applied.
  credential_table(const cluster_state& state, bool is_current);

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

  /// The users that policies give to `role` and the roles below it.
  std::set<std::string> users_within(std::string_view role) const;

private:
  status unknown(const std::string& id, wall_time now) const;

  bool is_current_ = false;
  bool has_key_ = false;
  int64_t as_of_ns_ = 0;
  std::map<std::string, session::StoredToken> tokens_;
  std::set<std::string> revoked_;
  /// Managed frameworks, with the tasks that run their schedulers.
  std::set<std::pair<std::string, std::string>> schedulers_;
  std::map<std::string, std::vector<std::string>> users_;
};

/// The managed framework whose scheduler `task` runs; null for any other task.
const framework_record* framework_run_by(const task_record& task);

} // namespace agora
