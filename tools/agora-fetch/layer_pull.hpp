// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/isolation/image_cache.hpp"
#include "runtime/json/json_value.hpp"
#include "tools/agora-fetch/pull_tools.hpp"

namespace agora {

/// The part of one pull that turns the blobs in its staged layout into stored
/// layers and a stacked image. After needs_flattening, umoci takes over.
class layer_pull {
public:
  layer_pull(const pull_tools& tools, const image_cache& cache);

  /// Puts an empty blob into the layout for each layer that the role has
  /// proven, since skopeo skips the blobs that its destination has.
  void skip_proven_layers();

  /// Makes the directory `image`, whose links keep its layers from eviction.
  status hold(const json_value& manifest,
              const std::filesystem::path& image) const;

  /// Removes the empty blobs of layers that were evicted during the download.
  /// @returns whether the image has any, and must be copied again.
  bool remove_evicted_blobs(const json_value& manifest);

  /// Hashes the blobs that skopeo has downloaded, which proves that the role
  /// may have their layers.
  /// @returns needs_flattening.
  status check_blobs(const json_value& manifest);

  /// Stores the layers of `check_blobs` that are new, and fills the directory
  /// of `hold`, which is then durable and ready for the cache.
  /// @param config The file of the image's configuration.
  /// @returns as unpack_layer does.
  status stack(const std::filesystem::path& config,
               const std::filesystem::path& image) const;

  /// Removes the blobs that umoci cannot read: the empty ones, and zstd.
  /// @returns whether the image had any, and must be copied again.
  bool remove_unusable_blobs(const json_value& manifest) const;

private:
  result<std::vector<unique_fd>> unpack_new_layers() const;
  std::filesystem::path place_of(const std::string& layer) const;

  const pull_tools& tools_;
  const image_cache& cache_;
  layer_store store_;
  std::filesystem::path blobs_;
  std::filesystem::path staged_;
  std::set<std::string> skipped_;
  /// Of the image, the lowest first. One may occur several times.
  std::vector<std::string> layers_;
};

} // namespace agora
