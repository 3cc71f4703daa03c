// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/setup/machine_files.hpp"
#include "tools/agorad/setup/setup_command.hpp"

namespace agora::setup {

/// `agorad leave`. It deletes no data, and can be repeated after an interrupt.
status remove_machine(const setup_settings& settings);

/// Removes the cgroups, mounts and networks of tasks that have ended.
void clean_up_containers(const machine& own);

} // namespace agora::setup
