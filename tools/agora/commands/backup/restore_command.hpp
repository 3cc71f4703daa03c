// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/backup/backup_calls.hpp"

namespace agora {

/// `agora volume restore APP`, also with --undo.
/// @param jobs Those of find_backup_jobs.
tool_exit restore_volumes(job_invocation& call, const backup_flags& flags,
                          const json_array& jobs);

/// `agora volume restore --all`.
tool_exit restore_all(const tool_settings& tool, const backup_flags& flags);

} // namespace agora
