// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/actor/agent_state.hpp"

namespace agora {

/// Carries out a framework's WRITE_FILES, and answers it.
void write_task_files(agent_ptr self, session::WriteTaskFiles& request);

} // namespace agora
