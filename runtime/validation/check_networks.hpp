// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace agora {

/// A label of a task's DiscoveryInfo: the named network on which its HTTP and
/// TCP checks connect. With "-PORT" appended, it is for the checks of that
/// port.
inline constexpr std::string_view check_network_label = "agora-check-network";

} // namespace agora
