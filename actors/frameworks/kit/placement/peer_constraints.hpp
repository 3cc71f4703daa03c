// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/constraint_matcher.hpp"

namespace agora::kit {

/// Whether the constraint depends on where other tasks are.
inline bool counts_peers(const constraint& one) {
  using kind = constraint::kind;
  return one.what == kind::unique || one.what == kind::group_by
         || one.what == kind::max_per
         || (one.what == kind::cluster && one.value.empty());
}

} // namespace agora::kit
