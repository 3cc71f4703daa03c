// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "patroni_store.hpp"

namespace postgres {

/// Patroni's name of an instance.
inline std::string member_of(const instance_report& instance) {
  return "member" + std::to_string(instance.number.value_or(0));
}

/// Looks after one set of a database's members. Patroni decides who is the
/// primary, and pgBackRest what a backup holds; this only says when to scale,
/// replace, hand over and back up. database_view.cpp has what it shows to
/// users, and database_failover.cpp what it adds to Patroni's elections.
class database_handler : public std::enable_shared_from_this<database_handler> {
public:
  database_handler(context& cluster, database record)
    : db(std::move(record)), store(cluster, db.scope), cluster_(cluster) {
    // nop
  }

  /// Stores `db` if it has changed.
  void save();

  /// Called every second, and after a change.
  void review();

  /// Has the primary archive its newest commits, and then calls `done`, whether
  /// that has worked or not.
  void flush_archive(std::chrono::seconds timeout,
                     const std::function<void()>& done);

  /// Stops the members, or starts them again on their volumes.
  void set_stopped(bool stops);

  /// Stops the members, and gives their volumes to the app of that place.
  [[nodiscard]] status move_to(const std::string& place);

  /// Calls off a move that has failed, as when another app has the new id.
  void move_back();

  /// Deletes the app and the record. The agents retain the data.
  void discard();

  /// Runs a command in the primary. `done` gets its output, or why it failed.
  void run_on_primary(instance_command what,
                      const std::function<void(result<std::string>)>& done);

  /// Stops it, once the archive has its last commits.
  void remove();

  /// The next review begins a backup.
  void ask_for_backup();

  /// Asks Patroni for another primary. Fails if no replica could take over.
  status switch_over();

  /// For the API.
  [[nodiscard]] json_value view() const;

  /// Appends its own, each with the label `database`.
  void add_metrics(std::vector<metric>& all) const;

  /// Why it needs attention; empty if it does not.
  [[nodiscard]] std::string problem() const;

  /// A write commits, all replicas stream, and the archive is current.
  [[nodiscard]] bool is_ready() const;

  /// Why a write would fail; empty if it would not.
  [[nodiscard]] std::string write_problem() const;

  [[nodiscard]] owned_report app() const;

  /// The instance that holds Patroni's lock, and runs.
  [[nodiscard]] std::optional<instance_report> primary() const;

  /// Answers a member's PUT of the key `leader`.
  response take_lock(const request& asked);

  database db;
  patroni_store store;
  /// A restore has asked its source to flush.
  bool has_asked_source = false;
  /// A sentence on the replacement that is running, for `explain`.
  std::string replacement_line;

private:
  [[nodiscard]] std::string stored_key() const {
    return "databases" + db.app_id();
  }

  [[nodiscard]] std::optional<instance_report>
  instance_of(const std::string& member) const;
  /// After a restore of the cluster, no key says which replica has all commits.
  /// So a replica gets the lock only once it can compare itself with all
  /// others. A stale asynchronous replica never gets it.
  [[nodiscard]] bool may_take_lock(const std::string& member) const;
  /// The primary has answered lately.
  [[nodiscard]] bool sees_primary() const;
  /// What the watcher of the lock's holder has said lately, or null.
  [[nodiscard]] json_value watched() const;
  /// The replica that Patroni would promote.
  [[nodiscard]] std::optional<instance_report> successor() const;
  [[nodiscard]] std::string archive_problem() const;
  [[nodiscard]] json_value member_view(const instance_report& instance) const;
  [[nodiscard]] bool is_synchronous(const std::string& member) const;
  [[nodiscard]] bool is_streaming(const std::string& member) const;
  /// The replicas that have every commit, or will in a moment.
  [[nodiscard]] size_t streaming_count() const;
  [[nodiscard]] std::vector<std::string>
  lines_of(const json_array& members) const;
  void ask_primary(const instance_report& leader);
  /// `done` gets null without an answer.
  void ask_watcher(const instance_report& member, const std::string& path,
                   const std::function<void(const json_value&)>& done);
  void hand_over();
  void review_stopped();
  void review_lock();
  void review_disk();
  void review_stale();
  void review_generation();
  void review_count();
  void review_members();
  void review_archive(const instance_report& leader);
  void review_trial();
  void run_on(const instance_report& leader, instance_command what,
              const std::function<void(const std::string&)>& done);

  context& cluster_;
  std::string stored_;
  /// The primary's last answer to GET /patroni, and its time.
  json_value seen_;
  moment seen_at_ = 0;
  moment ask_at_ = 0;
  /// The same of the watcher beside the lock's holder, and that member.
  json_value watched_;
  std::string watched_member_;
  moment watched_at_ = 0;
  moment watch_at_ = 0;
  moment hand_over_at_ = 0;
  bool doubts_lock_ = false;
  bool flushes_last_commits_ = false;
  /// By member: when it last streamed, or when the primary appeared.
  std::map<std::string, moment> streamed_at_;
  /// By instance: since when it has not replicated, beside a healthy primary.
  std::map<std::string, moment> idle_since_;
  moment report_at_ = 0;
  moment backup_at_ = 0;
  /// As the repository has last listed them. Too many to be stored.
  json_value backups_;
  /// The task in which a backup runs.
  std::string backup_task_;
  /// The task in which the last one failed.
  std::string failed_task_;
  std::string backup_failure_;
  std::string report_failure_;
};

} // namespace postgres
