// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/validation/framework_roles.hpp"

#include <algorithm>

namespace agora {

/// A framework with this label also acknowledges the ends that a master
/// decides, such as TASK_GONE_BY_OPERATOR, and the cluster keeps them until
/// then. TASK_UNKNOWN then proves that an unacknowledged task never ran.
inline constexpr const char* keep_ends_label = "agora.keep_ends";

inline bool keeps_ends(const v1::FrameworkInfo& info) {
  return std::ranges::any_of(info.labels().labels(), [](const auto& label) {
    return label.key() == keep_ends_label;
  });
}

} // namespace agora
