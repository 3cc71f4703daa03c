// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/session/principal.pb.h"

#include <string>
#include <string_view>

// The masters refuse a change of a secret or a token that would take from the
// cluster what it needs. A client states its intent before the name, so that a
// master of release 0.24, which would ignore a new field, refuses the request.

namespace agora {

/// Replace or remove a repository's secret, or revoke a node's token.
inline constexpr std::string_view forced_mark = "force:";

/// Set a secret only if it does not exist.
inline constexpr std::string_view only_new_mark = "new:";

inline std::string without_mark(std::string_view name) {
  for (auto mark : {forced_mark, only_new_mark})
    if (name.starts_with(mark))
      return std::string{name.substr(mark.size())};
  return std::string{name};
}

/// The node that uses this token, by the names that `agorad local` and `agorad
/// init` give: "services" or "discovery". Empty for any other token.
inline std::string node_of_token(const session::Principal& holder) {
  auto node = holder.name().substr(0, holder.name().find('@'));
  auto is_node = node == "services" || node == "discovery";
  return is_node && holder.role().empty() ? node : "";
}

} // namespace agora
