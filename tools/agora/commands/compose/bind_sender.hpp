// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/project_sender.hpp"

namespace agora::compose {

/// Gives each new volume of a large bind twice the size of its files.
/// @returns errc::io_failed if such a bind cannot be read.
status size_new_binds(translation& site, const translation_options& options);

/// @returns errc::invalid_config if --sync-only names no bind.
status check_sync_flags(const translation& site, const project_flags& flags);

/// Sends the local files of one service's binds to their volumes. Once a
/// service has written to one, it gets only edits, and only by `flags`.
status send_binds(project_sender& project, const translation& site,
                  const project_flags& flags,
                  const Question::SendBinds::Service& asked, Answer& sent);

} // namespace agora::compose
