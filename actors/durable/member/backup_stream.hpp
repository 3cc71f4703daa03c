// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/schema.hpp"

#include "agora/shards/caller.pb.h"

#include <functional>

namespace agora::shards {

/// Sends requests side by side, and blocks until all are answered.
/// @returns the bodies of the answers, in order, or the first failure.
using asker
  = std::function<result<std::vector<std::string>>(std::vector<Request>)>;

/// Writes all shards as they were at one moment. Calls pause until each has
/// frozen its state, and go on while that is read.
/// @param id Random.
status write_backup(const asker& ask, uint32_t shards, uint64_t id,
                    const std::function<status(std::string_view)>& write);

/// Replaces the data of a shard that does not serve yet by its part of a
/// backup. After a failure it has only some of that, and must not serve.
/// @param read Gives the next bytes; none at the end.
/// @returns errc::malformed_message, errc::invalid_argument for another number
///          of shards, errc::version_mismatch.
status load_backup(const asker& ask, const program_schema& schema,
                   uint32_t shards, uint32_t shard,
                   const std::function<std::string()>& read);

/// Whether a new program may replace the one that serves.
/// @returns errc::version_mismatch.
status check_upgrade(const asker& ask, const program_schema& schema,
                     const std::vector<uint32_t>& shards);

} // namespace agora::shards
