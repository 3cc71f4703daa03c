// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "replacement.hpp"

namespace postgres {

/// Begins replacements, and keeps the last one of each database. Each function
/// that begins one fails before it has changed anything.
class replacement_table {
public:
  replacement_table(context& cluster, database_table& table)
    : cluster_(cluster), table_(table) {
    // nop
  }

  /// Takes a key below "replacements/".
  status load(const std::string& value);

  void review();

  /// Null if the database has had none.
  [[nodiscard]] replacement* of(const std::string& id) const;

  [[nodiscard]] bool pauses_writes() const;

  /// Fails while one runs.
  [[nodiscard]] status check_idle(const std::string& id) const;

  /// @param members What differs from the old ones: `wanted`, and an origin.
  status begin(const std::string& kind, const database& old, database members);

  status begin_undo(const database& old);

  /// Discards its record, and the members of its undo.
  void forget(const std::string& id);

  /// The view of `members`, with what their database's replacement adds.
  [[nodiscard]] json_value view_of(const database_handler& members) const;

private:
  [[nodiscard]] status check_may_begin(const database& old) const;
  void add(const std::string& kind, const database& old, database& members);

  context& cluster_;
  database_table& table_;
  std::map<std::string, std::shared_ptr<replacement>> all_;
};

} // namespace postgres
