// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"

#include "agora/session/explanations.pb.h"

namespace agora {

/// For the tasks that `framework` launches in the role of `policy`.
/// @param policy An effective_policy.
/// @param is_secure If not, only quota confines them.
v1::Confinement plan_confinement(const cluster_state& state,
                                 const v1::FrameworkInfo& framework,
                                 const session::TaskPolicy& policy,
                                 bool is_secure);

/// Adds what confines the tasks of the explained framework.
void explain_confinement(const cluster_state& state, bool is_secure,
                         session::FrameworkExplanation& explanation);

} // namespace agora
