// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"

namespace agora {

/// Gives a MESOS_COMPATIBLE framework's info the changes that Mesos makes in
/// place of refusing it. Leaves other frameworks' as they are.
void adapt_mesos_info(const cluster_state& state, v1::FrameworkInfo& info);

/// The message of the ERROR event for a subscription that `can_subscribe`
/// refused.
std::string refusal_text(const cluster_state& state,
                         const v1::FrameworkInfo& info, const status& reason);

} // namespace agora
