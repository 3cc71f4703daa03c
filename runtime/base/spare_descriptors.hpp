// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/resource.h>

namespace agora {

/// Whether a new connection has one of the last descriptors. They are kept for
/// the files of the node's database, which ends if it cannot open one.
inline bool is_needed_for_files(int descriptor) {
  constexpr rlim_t spare_descriptors = 128;
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0
         && static_cast<rlim_t>(descriptor) + spare_descriptors
              >= limit.rlim_cur;
}

} // namespace agora
