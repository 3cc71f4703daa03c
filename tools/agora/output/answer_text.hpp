// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace agora {

/// What to print for the answer of a user's program. JSON is indented, and its
/// numbers keep their spelling. Anything else stays as it is, except that it
/// must not control a terminal: there only line ends and tabs are not escaped.
std::string answer_text(std::string_view body, bool is_terminal);

} // namespace agora
