// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/durable/scheduler.hpp"

#include <array>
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
constexpr int current_edition = 3;

/// The major version of a new database.
constexpr int default_version = 17;

/// What follows a database's id in those of its other apps: of the members that
/// are about to take its place, and of the former ones.
inline constexpr const char* next_place = "-next";
inline constexpr const char* undo_place = "-undo";

/// What the operator stores of one set of a database's members, and the
/// definitions that follow. A replacement gives a database a second set.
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
  /// Empty for the members that clients reach; or next_place or undo_place.
  std::string place = {};
  /// The app whose volumes are still on their way to this one.
  std::string moves_from = {};
  /// Its app has no instances: after `down`, around a move, and for an undo.
  bool is_stopped = false;
  /// No member gets the lock, so that none takes writes during a copy.
  bool is_frozen = false;
  /// No member has had the lock since the members were last started.
  bool awaits_lock = false;
  /// Since when these members have served; 0 for a database's first ones.
  moment serves_since = 0;
  /// The sets that have served before, oldest first, for restores to their
  /// times. Each has `scope`, `since`, `wanted` and `archive`.
  json_array earlier = {};
  /// Only the app's password lies among the secrets of its group. A project's
  /// token reads those, and a superuser reads the repository's keys.
  bool hides_secrets = false;
  /// A project's files define it, so `down` stops it.
  bool is_of_project = false;
  /// `up` waits, since it has created, changed or started it.
  bool awaits_ready = false;
  /// Its project has deleted it, so the next `up` makes a new one.
  bool is_replaceable = false;
  /// Each further one restarts the members.
  double restarts = 0;
  /// That of the database's first members, if these have replaced them.
  std::string first_scope = {};
  /// Of a database of 0.24: all members run with the hidden secrets that its
  /// rebuild has given it, so the store refuses the former one.
  bool has_new_secrets = false;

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
    return wanted["edition"].number() >= 2;
  }

  [[nodiscard]] std::string app_id() const {
    return id + place;
  }

  /// Of "password", "superuser", "replication" and "store".
  [[nodiscard]] std::string secret(const std::string& kind) const;

  /// The secrets that a member may show to the store.
  [[nodiscard]] std::vector<std::string> store_secrets() const;

  [[nodiscard]] std::string trial_id() const {
    return id + "-trial";
  }

  [[nodiscard]] json_value app() const;
  [[nodiscard]] json_value trial_job() const;
  /// Patroni's dynamic configuration.
  /// @param limits_candidates The key `sync` names who may take over.
  [[nodiscard]] json_value patroni_config(bool limits_candidates) const;
};

/// Patroni takes these only from its store, because all members must agree.
inline constexpr std::array shared_settings{
  "max_connections", "max_locks_per_transaction", "max_prepared_transactions",
  "max_worker_processes"};

/// How long a primary's lock lasts after each renewal.
constexpr int lock_seconds = 16;

status check_id(const std::string& id);

/// Members of 0.24 in place of rebuilt ones would give the superuser back to
/// the database's group.
status check_stays_rebuilt(const database& before, const json_value& wanted);

/// Also refuses the ids that a database needs for its other apps and its job.
status check_new_id(const std::string& id);

/// "db.shop" for /shop/db.
std::string network_name(const std::string& id);

/// "/shop" for /shop/db, and "/" for /db.
std::string parent_group_of(const std::string& id);

/// The folder of PostgreSQL's programs in the members, with a last '/'.
inline std::string programs_of(const json_value& wanted) {
  return "/usr/lib/postgresql/" + to_json(wanted["version"]) + "/bin/";
}

/// The words of a key such as `extensions`.
std::vector<std::string> words_in(const std::string& text);

/// `before` with the keys of `change`. A null setting is removed.
/// @param before Null for a new database.
/// @param upgrades The version must rise, where otherwise it must stay.
result<json_value> patched(const json_value& before, const json_value& change,
                           bool upgrades = false);

} // namespace postgres
