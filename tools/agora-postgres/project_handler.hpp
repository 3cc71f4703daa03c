// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "replacement_table.hpp"

namespace postgres {

/// Nothing while the command runs. It must not block. Destroying it ends the
/// command.
using running_command = std::function<std::optional<command_result>()>;

/// Runs this program with these words, and with the operator's own token.
using command_starter
  = std::function<running_command(const std::vector<std::string>&)>;

/// Answers `agora up` and `agora down` for a service with x-agora.postgres.
///
/// A change needs the image and the checks of `agora-postgres create`, and the
/// project must have no say in that image. So the operator runs that command
/// itself, one at a time. Nothing of it is stored, since `up` asks until the
/// database is as its file says.
class project_handler {
public:
  project_handler(context& cluster, database_table& table,
                  replacement_table& replacements, command_starter start)
    : cluster_(cluster),
      table_(table),
      replacements_(replacements),
      start_(std::move(start)) {
    // nop
  }

  response provide(const request& asked);
  response withdraw(const request& asked);

  /// Called every second.
  void review();

private:
  struct failure {
    std::string text;
    moment at = 0;
  };

  response apply(const std::vector<std::string>& command, json_value answer);

  context& cluster_;
  database_table& table_;
  replacement_table& replacements_;
  command_starter start_;
  /// The words of `running_`.
  std::vector<std::string> command_;
  running_command running_;
  moment started_at_ = 0;
  /// By command, until the request that has caused it has asked again.
  std::map<std::vector<std::string>, failure> failures_;
};

} // namespace postgres
