// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace agora {

/// Reads "900secs", "1.5mins" and the like. Nothing if it is no such text.
std::optional<std::chrono::milliseconds>
parse_mesos_duration(std::string_view text);

} // namespace agora
