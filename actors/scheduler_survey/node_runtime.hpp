// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/doctor/runtime.pb.h"

#include <optional>

namespace agora::doctor {

/// Asks the node at `origin`, such as https://HOST:PORT. It blocks, for a few
/// seconds at most.
/// @param token Unset: the process's own.
result<NodeRuntime> read_runtime(const std::string& origin,
                                 std::optional<std::string> token);

} // namespace agora::doctor
