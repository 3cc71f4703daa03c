// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/checkpoint/agent_checkpoint.hpp"
#include "actors/agent_messages.hpp"
#include "runtime/base/result.hpp"

#include "agora/v1/agents.pb.h"

#include <functional>
#include <string>

namespace agora {

/// Checks that the unfinished tasks and the executors in `stored` fit into the
/// resources that the agent starts with.
/// @param is_over Whether a container ended while no agent ran.
/// @returns errc::invalid_config, naming each resource that is short.
status check_tasks_fit(const agent_checkpoint& stored,
                       const v1::AgentInfo& info,
                       const std::function<bool(const std::string&)>& is_over);

/// Fails with errc::invalid_config if a running task may use one of `offered`
/// that would count as free.
status check_gpus_fit(const agent_checkpoint& stored, const gpu_set& offered,
                      const std::function<bool(const std::string&)>& is_over);

} // namespace agora
