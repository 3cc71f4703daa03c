// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

// Older releases send and store sentences without codes. This is the one place
// that searches them; a code that came with a message always wins.

#include "runtime/contract/codes.hpp"

#include "agora/v1/tasks.pb.h"

namespace agora::older_wording {

/// Whether a message has `code`.
/// @param given The code that came with it. If that is empty, `text` decides.
bool means(std::string_view code, std::string_view text,
           std::string_view given = {});

/// Whether an error has `code`.
bool means(std::string_view code, const status& error);

/// What the message of a task's status says about its end.
v1::TaskCause cause_in(std::string_view text);

/// The cause that `update` has, or else the one in its message.
v1::TaskCause cause_of(const v1::TaskStatus& update);

/// "exited with status 3" or "terminated by signal 9", if `text` has that.
std::string exit_phrase(std::string_view text);

/// The agent's architecture, if `text` says that an image lacks it.
std::string architecture_in(std::string_view text);

/// AgentExplanation.withheld, from its `detail`.
std::string withheld_in(std::string_view detail);

/// Whether one of FrameworkExplanation.caps is about `role`.
bool is_cap_of(std::string_view cap, const std::string& role);

} // namespace agora::older_wording
