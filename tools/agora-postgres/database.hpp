// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/durable/scheduler.hpp"

#include <set>

namespace postgres {

using namespace agora;
using namespace agora::durable;

/// Seconds since the epoch.
using moment = double;

inline moment now_of(const context& cluster) {
  return static_cast<moment>(cluster.now().time_since_epoch().count()) / 1000;
}

/// "2027-01-04 14:03:20 UTC".
std::string time_text(moment when);

/// What an image of this release reports as its `edition`. An image of 0.24 has
/// none, and keeps its app's definition, so that its members do not restart.
constexpr int current_edition = 2;

/// What the operator stores of a database, and the definitions that follow.
struct database {
  std::string id;
  /// Names its keys in the store and its archive. A later database with the
  /// same id has another, so that it can never mix with this one.
  std::string scope = {};
  /// The keys that a client has set, with their defaults. See patched().
  json_value wanted = {};
  /// What the app has. It goes down one at a time.
  uint32_t instances = 0;
  /// Commits wait for a replica even while there is none.
  bool is_strict = false;
  bool is_deleted = false;
  /// It has had a primary.
  bool has_begun = false;
  /// Of a restore: the source's `scope`, perhaps the time `at`, and `mayEnd` if
  /// no commit need follow that time.
  json_value origin = {};
  /// The source must first archive its newest commits.
  bool awaits_source = false;
  /// What `agora-member report` has last said.
  json_value archive = {};
  /// The timeline on which the last backup was made.
  double saved_timeline = 0;
  /// The backup of the newest trial restore, and when one has last succeeded.
  moment trial_of = 0;
  moment tried_at = 0;
  /// The cluster's, when the store last had the members' true roles.
  uint64_t generation = 1;
  /// Nobody has taken the lock since the cluster was restored.
  bool awaits_election = false;
  /// When a user has asked for a backup that is still to be made.
  moment backup_asked_at = 0;
  /// Asynchronous replicas that had long stopped streaming when the primary was
  /// last seen. They must not take over.
  std::set<std::string> stale = {};

  [[nodiscard]] std::string encode() const;
  static result<database> decode(const std::string& text);

  [[nodiscard]] bool has_backup() const {
    return !wanted["backup"].text().empty();
  }

  [[nodiscard]] bool is_synchronous() const {
    return wanted["replication"].text() == "synchronous";
  }

  /// Its members run image/member_watcher.py.
  [[nodiscard]] bool has_watchers() const {
    return wanted["edition"].number() >= current_edition;
  }

  /// Of "password", "superuser", "replication" and "store".
  [[nodiscard]] std::string secret(const std::string& kind) const;

  [[nodiscard]] std::string trial_id() const {
    return id + "-trial";
  }

  [[nodiscard]] json_value app() const;
  [[nodiscard]] json_value trial_job() const;
  /// Patroni's dynamic configuration.
  /// @param limits_candidates The key `sync` names who may take over.
  [[nodiscard]] json_value patroni_config(bool limits_candidates) const;
};

/// How long a primary's lock lasts after each renewal.
constexpr int lock_seconds = 16;

status check_id(const std::string& id);

/// `before` with the keys of `change`. A null setting is removed.
/// @param before Null for a new database.
result<json_value> patched(const json_value& before, const json_value& change);

} // namespace postgres
