// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace agora::kit {

/// Begins the name of the child that is a managed scheduler's companion. No id
/// of a service or a tenant has it.
inline constexpr char companion_mark = '_';

inline bool is_companion_name(std::string_view child) {
  return child.starts_with(companion_mark);
}

} // namespace agora::kit
