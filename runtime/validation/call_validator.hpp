// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/v1/scheduler/scheduler.pb.h"

namespace agora {

/// Of one READ_USAGE.
inline constexpr int usage_tasks_limit = 1000;

/// Whether all that the call needs is there: otherwise errc::invalid_argument,
/// with the path of the field. The tasks of an ACCEPT are not looked at: each
/// is judged alone, when it is launched (see task_validator.hpp), and a wrong
/// one costs its framework that task and no more.
status check_call(const v1::scheduler::Call& call);

/// The part of check_call that a driver makes before it sends: the call has a
/// type, the field that the type names, and no message that is too large.
status check_call_content(const v1::scheduler::Call& call);

} // namespace agora
