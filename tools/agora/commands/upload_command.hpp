// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/backup_command.hpp"

namespace agora {

/// `agora backup`: into a file, or with --to and --local-only, which choose the
/// repository for the cluster's backups.
tool_exit run_backup_command(const tool_settings& settings,
                             const backup_query& what);

} // namespace agora
