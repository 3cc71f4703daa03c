// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "database_table.hpp"

namespace postgres {

/// What the operator stores of a database's last replacement.
struct replacement_record {
  std::string id;
  /// "restore", "import", "upgrade" or "undo".
  std::string kind;
  /// See the diagram below.
  std::string step = "preparing";
  std::string old_scope = {};
  std::string new_scope = {};
  moment began_at = 0;
  /// When the old members stopped taking writes, and for how long none did.
  moment paused_at = 0;
  double pause_seconds = 0;
  std::string failure = {};

  [[nodiscard]] json_value encode() const;
  static replacement_record decode(const json_value& stored);
};

/// The one rule for a restore in place, an import, an upgrade and an undo: new
/// members start beside the old ones, are filled and checked, and take the
/// name. The old ones stay, stopped, for an undo.
///
///     preparing -> [loading] -> checking -> flushing --+   (import, restore)
///         +-> flushing -> copying -> checking ---------+   (upgrade)
///                                                      v
///     done <- opening <- starting <- moving <- parking <- clearing
///
/// Writes pause from `copying` or `parking` on. Until a new member has the
/// lock, any failure leads through `returning` to `failed`, with the old
/// members serving; so does a move that is refused or slow. Each step follows
/// from the records, so a new operator goes on.
class replacement : public std::enable_shared_from_this<replacement> {
public:
  replacement(context& cluster, database_table& table,
              replacement_record stored)
    : record(std::move(stored)), cluster_(cluster), table_(table) {
    // nop
  }

  /// Called every second, and after a change.
  void review();

  /// The client of an import has loaded its dump into the members of `scope`.
  status take_loaded(const std::string& scope);

  /// Fails once a new member has had the lock, and may have taken writes.
  status cancel(const std::string& why);

  [[nodiscard]] bool is_open() const {
    return record.step != "done" && record.step != "failed";
  }

  [[nodiscard]] bool pauses_writes() const {
    return is_open() && record.paused_at > 0;
  }

  /// It has long been returning, as when another app has the database's own id.
  /// It keeps trying, but nobody should wait for that.
  [[nodiscard]] bool is_stuck() const;

  /// What it is doing, for people.
  [[nodiscard]] std::string message() const;

  replacement_record record;

private:
  void save();
  void go_to(const std::string& step);
  void go_on();
  void give_up(const std::string& why);
  /// Goes on, or gives up, with the result of a command of the present step.
  std::function<void(result<std::string>)> ending_step(const std::string& what);
  void take_step(database_handler& old, database_handler& next);
  void prepare(database_handler& next);
  void copy(database_handler& old, database_handler& next);
  void check(database_handler& next);
  void park(database_handler& old, database_handler& next);
  void start(const database_handler& old, database_handler& next);
  void end_pause();
  /// @param next Null once they are discarded.
  void give_name_back(const handler_ptr& old, const handler_ptr& next);

  context& cluster_;
  database_table& table_;
  std::string stored_;
  /// When this operator has first seen the present step.
  moment step_at_ = 0;
  /// The command of the present step has been started.
  bool is_running_ = false;
};

} // namespace postgres
