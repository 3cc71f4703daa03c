// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/core/agent_books.hpp"

#include "agora/session/tool.pb.h"

namespace agora {

/// The frameworks, custom executors and tasks that the agent holds.
session::AgentView view_of(const agent_books& books);

} // namespace agora
