// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace agora {

/// Of the data of one MESSAGE between a scheduler and its executor.
inline constexpr size_t framework_message_limit = size_t{1} << 20;

/// An agent drops a larger message, and a sender would repeat it for ever. So
/// each driver and API refuses it while it can still answer the sender.
/// @returns errc::too_large, with the size and the limit.
inline status check_framework_message(std::string_view data) {
  if (data.size() <= framework_message_limit)
    return {};
  return fail(errc::too_large, "MESSAGE has " + std::to_string(data.size())
                                 + " bytes of data; the limit is "
                                 + std::to_string(framework_message_limit));
}

} // namespace agora
