// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string_view>

namespace agora::service {

/// A service framework's key is this and its name.
inline constexpr std::string_view framework_key_prefix = "services:";

inline constexpr std::string_view default_framework_name = "services";

inline constexpr std::chrono::milliseconds default_drain_timeout{30'000};

} // namespace agora::service
