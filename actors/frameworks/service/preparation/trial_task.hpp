// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_table.hpp"

// The scratch copy in which `backup.verify` tries a backup.

namespace agora::service {

/// The app as the task of a job. Its local volumes are plain paths in the
/// sandbox, where the agent links the scratch volumes; it has no others.
App copy_for_trial(const service_table& table, const Spec& spec,
                   uint32_t number);

/// The shell command that waits for the copy, loads a dump, and checks the
/// data.
std::string trial_command(const App& app);

} // namespace agora::service
