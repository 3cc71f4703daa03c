// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace agora {

/// A framework fetches this key to learn how much the leader lets it store, as
/// {"valueBytes": N, "keys": N, "bytes": N}. No stored key begins with '/'.
inline constexpr std::string_view state_limits_key = "/limits";

} // namespace agora
