// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/authorization.hpp"

#include <google/protobuf/message.h>

// Passwords stand in plain variables, and Compose's interpolation also carries
// them into commands, files and labels. Whoever cannot run a task must not read
// them. The rule goes by the keys that lead to a text, so it holds for every
// answer that has such a key, in JSON and in Protobuf, whichever route made it.

namespace agora {

/// What stands in place of a private text.
inline constexpr std::string_view hidden_value = "(hidden)";

/// False for a viewer, and for any level that is not known to need them.
bool sees_private_values(const session::Principal* who);

inline bool sees_private_values(const principal_ptr& who) {
  return sees_private_values(who.get());
}

/// All else keeps its bytes.
/// @returns errc::malformed_message.
result<std::string> without_private_values(std::string_view json);

void hide_private_values(google::protobuf::Message& message);

/// Refuses a definition that was read with a viewer's token: storing it would
/// replace the passwords with `hidden_value`.
/// @returns errc::invalid_argument, with the key.
status check_nothing_hidden(std::string_view json);

} // namespace agora
