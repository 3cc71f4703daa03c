// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/actor/agent_state.hpp"

// How the agent's actor stores, sends and times its status streams.

namespace agora {

/// Creates the framework's stream if it has none.
status_stream& stream_of(agent_ptr self, const framework_id& framework);

/// Passes what has gathered to the streams. Their records go behind the pending
/// checkpoints, on which they build.
void flush_streams(agent_ptr self);

/// Sends the updates that are durable now, and forgets the settled tasks.
void streams_stored(agent_ptr self, statuses_stored written);

/// Has the next flush look what is due in every stream.
void wake_streams(agent_ptr self);

/// Tells the streams whether their updates have a receiver: an attached master
/// or, if the agent is disowned, the agent itself.
void attach_streams(agent_ptr self);

/// Sends a framework's unacknowledged updates without waiting for their retry.
void resend_statuses(agent_ptr self, const framework_id& framework);

} // namespace agora
