// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace agora {

/// As make_authority, but all who know `secret` get the same key and name, and
/// so trust each other's certificates. It is valid from 2025 to 2055.
std::string derive_authority(std::string_view secret);

} // namespace agora
