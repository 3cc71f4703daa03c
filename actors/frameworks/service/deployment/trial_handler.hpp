// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_context.hpp"

#include <optional>

namespace agora::service {

// An instance that is to displace another one is first on trial, for
// `minReadySeconds`. Time alone proves nothing: the report of a crash may be
// held up by a partition or a failover. So a trial ends only when the agent
// says that the task still runs. The question is a WRITE_FILES call without
// files.

/// Asks the agents about the instances whose time is over.
/// @returns when there is more to ask.
std::optional<timestamp> review_trials(service_context& context,
                                       service_entry& service);

/// Ignores the answers to other WRITE_FILES calls.
void take_trial_answer(service_context& context,
                       const v1::FilesWritten& answer);

} // namespace agora::service
