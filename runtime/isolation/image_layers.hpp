// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <vector>

// A cached image is flat, with all its files in IMAGE/rootfs, or stacked:
//
//   IMAGE/1, IMAGE/2, ...   links to its layers, the lowest first. Each has
//                           a lower directory for overlayfs in `rootfs`
//   IMAGE/top               the uppermost lower directory, with no files
//
// Only containers mount an image. The agent merges the layers as overlayfs
// does, which it can do by paths because a layer never changes.

namespace agora {

/// The last argument of `agora-fetch image` from an agent that can run stacked
/// images. During an upgrade, the older agent runs the newer fetcher.
inline constexpr const char* stacks_layers_argument = "layers";

/// Hides what lower layers have in a directory, if its value is "y".
inline constexpr const char* opaque_attribute = "trusted.overlay.opaque";

/// A file as overlayfs shows it.
struct merged_file {
  /// The uppermost first, which has the attributes. Only a directory has
  /// several, and a missing file has none.
  std::vector<std::filesystem::path> parts = {};
  mode_t mode = 0;
};

bool is_stacked_image(const std::filesystem::path& image);

/// The names of the image's layers in the cache, the lowest first.
std::vector<std::string> layers_of(const std::filesystem::path& image);

/// Follows no link. If it has no parts, errno says why.
merged_file merged_child(const merged_file& directory,
                         const std::filesystem::path& name);

/// Finds a file of a stacked image. Links are followed, and none leads out of
/// the image. If it has no parts, errno says why.
merged_file find_in_layers(const std::filesystem::path& image,
                           const std::filesystem::path& path);

} // namespace agora
