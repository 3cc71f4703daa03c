// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <filesystem>
#include <string_view>

namespace agora {

/// `agora-fetch build`: prepares a builder's container for one build, and
/// becomes agora-buildkit.
/// @returns the exit code if that fails.
int run_build();

/// `agora-fetch layer MOUNT BLOB DIRECTORY`: unpacks a base image's layer for
/// agora-buildkit, as unpack_layer does.
/// @param mount How BuildKit mounts the layer: "bind" or "overlay".
/// @returns an error also if the result would depend on lower layers.
status unpack_for_build(std::string_view mount,
                        const std::filesystem::path& blob,
                        const std::filesystem::path& layer);

} // namespace agora
