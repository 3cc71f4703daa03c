// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/backups/backup_board.hpp"
#include "actors/backups/schedule_settings.hpp"
#include "actors/interfaces.hpp"

#include <stop_token>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(std::optional<agora::backup::upload_order>)

namespace agora {

struct master_settings;

} // namespace agora

namespace agora::backup {

/// A finished backup on its way to the cluster's repository.
struct upload {
  upload_order order;
  std::filesystem::path file;
  uint64_t applied_index = 0;
};

struct backup_options {
  schedule_settings schedule;
  /// The log's directory.
  std::filesystem::path data;
  /// For the uploads' files. The actor creates and removes it.
  std::filesystem::path scratch;
  /// It blocks, and returns the snapshot's id.
  std::function<result<std::string>(const upload&, const std::stop_token&)>
    send;
  std::shared_ptr<backup_board> board = std::make_shared<backup_board>();
  wall_clock clock = system_wall_clock();
};

/// BACKUPS: backs up its master's copy of the log, on schedule and before a
/// raise of the cluster version, and sends the leader's to the repository. A
/// disk or a repository that hangs delays nothing else.
using backup_actor = caf::typed_actor<
  // From the node's start, once. It does nothing until then.
  caf::reacts_to<log_actor>,
  // From the master: where its backups go; nothing while it does not lead.
  caf::reacts_to<std::optional<upload_order>>,
  // From the master, and INTERNAL: something may be due.
  caf::reacts_to<caf::tick_atom>>;

/// Lets `master`, which has not started yet, give its orders to the new actor.
backup_actor spawn_backups(caf::actor_system& system, backup_options options,
                           master_settings& master);

/// errc::conflict if this member's state may be stale. Copies of it would look
/// fresh, and rotate out the older states.
status check_current(const session::LogStatus& log);

} // namespace agora::backup
