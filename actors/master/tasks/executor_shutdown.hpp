// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/core/master_context.hpp"

namespace agora {

/// Logs the kills that a scheduler's SHUTDOWN implies. The order itself is only
/// relayed, so without them a failover or a disconnected agent would leave the
/// executor's tasks running.
void propose_kills_of(master_context& context, const framework_id& framework,
                      const v1::scheduler::Call::Shutdown& call);

} // namespace agora
