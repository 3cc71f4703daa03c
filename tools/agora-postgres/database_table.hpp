// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "database_handler.hpp"

namespace postgres {

using handler_ptr = std::shared_ptr<database_handler>;

/// All sets of members, of all databases.
class database_table {
public:
  explicit database_table(context& cluster) : cluster_(cluster) {
    // nop
  }

  /// Takes the keys below "databases/" and "store/".
  status load(const std::string& key, const std::string& value);

  /// Gives the record a new scope.
  handler_ptr add(database record);

  /// Deletes the members, whose data the agents retain, and forgets them.
  void discard(const handler_ptr& members);

  /// Null if there is none, as with the next two.
  [[nodiscard]] handler_ptr with_scope(const std::string& scope) const;

  [[nodiscard]] handler_ptr at(const std::string& id,
                               const std::string& place) const;

  /// The members that stand for a database, also while none have its name.
  [[nodiscard]] handler_ptr find(const std::string& id) const;

  /// By scope.
  [[nodiscard]] const std::map<std::string, handler_ptr>& all() const {
    return all_;
  }

private:
  context& cluster_;
  std::map<std::string, handler_ptr> all_;
};

} // namespace postgres
