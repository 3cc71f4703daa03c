// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/master_context.hpp"

// A pull for a task's successor is held to the task policy of that task's role,
// and gets that role's secrets, as a launch does. Nothing is logged.

namespace agora {

/// Passes a PULL_IMAGE on to the task's agent, or answers it if it is refused,
/// or if the agent cannot take it now.
void relay_pull_request(master_context& context, const framework_id& framework,
                        session_number from, const v1::PullImage& call);

void relay_pull_report(master_context& context, const agent_id& agent,
                       const session::TaskImagePull& report);

} // namespace agora
