// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace agora {

/// A managed scheduler subscribes with this label, and drops it once it has
/// loaded its state. Its parent sees it as STARTING until then, so an upgrade
/// that cannot read the state does not succeed.
inline constexpr std::string_view loading_label = "agora/loading";

} // namespace agora
