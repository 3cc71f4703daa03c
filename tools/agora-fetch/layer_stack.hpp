// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <filesystem>
#include <functional>
#include <vector>

namespace agora {

/// Checks that overlayfs shows the layers as umoci would unpack them, and makes
/// the directory `top`, which goes above them for that. Overlayfs takes a
/// directory's attributes from the uppermost layer that has it, even if that
/// layer's archive has no entry for it. `top` has the right ones.
/// @param layers As unpack_layer has made them, the lowest first.
/// @param check Is asked before each directory. An error ends it.
/// @returns needs_flattening, or errc::store_full.
status stack_layers(const std::vector<std::filesystem::path>& layers,
                    const std::filesystem::path& top,
                    const std::function<status()>& check);

} // namespace agora
