// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace agora::durable {

/// A framework with this label answers GET /agora/explain.
inline constexpr std::string_view framework_label = "agora.durable";

} // namespace agora::durable
