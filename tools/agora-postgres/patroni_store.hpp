// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "database.hpp"
#include <set>

namespace postgres {

/// A failed write would leave memory and log apart, so it ends the scheduler.
inline void require(const status& outcome) {
  if (outcome)
    throw std::runtime_error{text_of(outcome)};
}

/// Patroni's keys and sessions for one database, behind the part of Consul's
/// API that it uses. Every change and renewal is a write to the replicated log,
/// so a scheduler that has lost its place cannot extend a primary's lock.
class patroni_store {
public:
  patroni_store(context& cluster, std::string scope)
    : cluster_(&cluster), scope_(std::move(scope)) {
    // nop
  }

  /// @param key What follows "store/SCOPE/".
  status load(const std::string& key, const std::string& value);

  // The key is what follows the scope, such as "members/member0".
  [[nodiscard]] response get(const std::string& key,
                             const request& asked) const;
  response put(const std::string& key, const request& asked);
  response erase(const std::string& key, const request& asked);

  response create_session(const request& asked);
  response renew_session(const std::string& id);

  /// Ends the sessions that were not renewed, with their keys.
  void expire();

  /// The seconds since the leader has last renewed its lock; 0 without a lock,
  /// and during a grace.
  [[nodiscard]] double leaders_silence() const;

  /// Ends the leader's session before its time.
  void end_lock();

  /// Nobody could renew during an outage, so none expires for a few seconds.
  void grant_grace();

  /// Empty if the key is missing.
  [[nodiscard]] std::string value_of(const std::string& key) const;

  /// Null unless the key has JSON.
  [[nodiscard]] json_value json_of(const std::string& key) const;

  void set(const std::string& key, const std::string& value,
           const std::string& session = {});

  /// Removes all sessions, and all keys but the `spared` ones.
  void clear(const std::set<std::string>& spared = {});

  /// Removes the claim of a member that has died while it made the database.
  void cancel_initialization();

private:
  struct entry {
    std::string value;
    double index = 0;
    std::string session;
  };

  struct session {
    double lifetime = 0;
    moment ends_at = 0;
  };

  [[nodiscard]] std::string stored_key(const std::string& key) const {
    return "store/" + scope_ + "/" + key;
  }

  [[nodiscard]] bool passes_cas(const std::string& key,
                                const request& asked) const;
  void remove(std::string key);
  double next_index();

  context* cluster_;
  std::string scope_;
  std::map<std::string, entry> entries_;
  std::map<std::string, session> sessions_;
  double last_index_ = 0;
  moment grace_until_ = 0;
};

} // namespace postgres
