// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/tasks.pb.h"

namespace agora::kit {

/// Whether the task has never run, so that it is safe to launch it again.
/// A task that its agent has forgotten is DROPPED too, by reconciliation.
inline bool proves_no_start(const v1::TaskStatus& update) {
  return update.state() == v1::TASK_DROPPED
           ? update.reason() != v1::TaskStatus::REASON_RECONCILIATION
           : update.state() == v1::TASK_GONE
               && update.reason() == v1::TaskStatus::REASON_TASK_UNKNOWN;
}

} // namespace agora::kit
