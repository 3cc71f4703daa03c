// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/release_number.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace agora {

/// The N of release 0.N, which is also its cluster version.
inline constexpr uint32_t this_release = AGORA_RELEASE;

/// The only earlier release that runs beside this one.
inline constexpr uint32_t previous_release = this_release - 1;

/// "0.25".
inline std::string release_name(uint32_t release) {
  return "0." + std::to_string(release);
}

/// A feature of this release that the previous one would ignore or misread.
/// The next release no longer meets such peers, so there the gate fails to
/// compile, and the compiler lists the code to delete.
template <uint32_t Since>
struct release_gate {
  static_assert(Since == this_release,
                "every peer has this feature by now: delete its gate");

  /// @param release A peer's release, or the cluster version.
  constexpr bool is_open(uint32_t release) const {
    return release >= Since;
  }

  /// @param peer What has that release: "every master", "the agent".
  /// @returns errc::version_mismatch unless the gate is open.
  status check(uint32_t release, std::string_view peer) const {
    if (is_open(release))
      return {};
    return fail(errc::version_mismatch,
                std::string{feature} + " need " + std::string{peer}
                  + " to be upgraded to " + release_name(Since));
  }

  /// A plural: "durable actors".
  std::string_view feature;
};

} // namespace agora
