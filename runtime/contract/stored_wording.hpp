// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stored statuses and failures may have only a sentence, and so has the record
// of a shim whose init step has failed. This is the one place that searches
// such sentences. Decide by a code for any other message: see codes.hpp.

#include "agora/v1/tasks.pb.h"

#include <string>
#include <string_view>

namespace agora::stored_wording {

/// What the message of a task's status says about its end.
v1::TaskCause cause_in(std::string_view text);

/// The cause that `update` has, or else the one in its message.
v1::TaskCause cause_of(const v1::TaskStatus& update);

/// "exited with status 3" or "terminated by signal 9", if `text` has that.
std::string exit_phrase(std::string_view text);

} // namespace agora::stored_wording
