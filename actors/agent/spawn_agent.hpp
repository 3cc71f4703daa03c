// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/agent_options.hpp"
#include "actors/agent/agent_seams.hpp"
#include "runtime/messaging/tcp_link_actor.hpp"

#include <caf/fwd.hpp>

#include <functional>
#include <memory>

namespace agora {

/// The writer of `disk`, which must outlive it and have no listener yet. Calls
/// `on_failed`, once, from the store's thread, if the disk fails: the process
/// has to end then.
/// @param key_prefix That of its agent, which finds the journal there.
checkpoint_writer_actor
spawn_checkpoint_writer(caf::actor_system& system, store& disk,
                        std::function<void(const status&)> on_failed,
                        const std::string& key_prefix = "agent/");

/// Seams for a real node: 16 bytes of the system's randomness, the machine's
/// boot, `link` for reaching `options.masters`, and the posix launcher with
/// the shim beside this program. `disk` and `writer` are up to the caller.
/// @returns errc::io_failed, errc::invalid_argument.
result<agent_seams>
make_agent_seams(caf::actor_system& system, const agent_options& options,
                 link_actor link,
                 std::shared_ptr<container_host> containers = {});

/// Starts the agent: reads what an earlier process has stored, takes over its
/// tasks, keeps sessions to all masters and attaches to the one that leads.
///
/// The caller ties it to the node's gateway, as the owner of EXECUTOR and TOOL
/// sessions (bind_owner<session::ExecutorToAgent>, <session::ToolRequests>).
/// It ends on agent_stop, or with an exit message; its tasks run on.
/// @returns errc::store_corrupt, errc::io_failed (checkpoints, work_dir),
///          errc::invalid_argument (options), errc::invalid_config (fewer
///          resources than its tasks use).
result<agent_actor> spawn_agent(caf::actor_system& system,
                                agent_options options, agent_seams seams);

} // namespace agora
