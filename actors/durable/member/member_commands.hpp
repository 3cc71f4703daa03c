// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/member/backup_stream.hpp"
#include "actors/durable/member/member_settings.hpp"

#include <span>

namespace agora::shards {

/// What `agora actors` runs in a member's container. There it has the members'
/// secret and the program's schema, and the admin tool needs neither.
struct member_commands {
  const member_settings& settings;
  const program_schema& schema;
  asker ask;

  /// Prints the result.
  /// @returns errc::invalid_config for an unknown command.
  status run(std::span<const std::string> words) const;
};

} // namespace agora::shards
