// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/core/agent_books.hpp"

// Connects the statuses of a task with its checks.

namespace agora {

/// Called before `update` is recorded: starts or stops the task's checks, and
/// gives the update their last results.
void follow_checks(agent_books& books, held_task& task, v1::TaskStatus& update,
                   agent_effects& out);

/// Starts the checks of a running task after a restart of the agent.
void resume_checks(agent_books& books, held_task& task, moment now,
                   agent_effects& out);

} // namespace agora
