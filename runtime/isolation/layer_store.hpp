// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <filesystem>
#include <set>
#include <string>
#include <vector>

namespace agora {

/// The layers of an image_cache, each named by the digest of its blob:
///
///   WORK_DIR/images/layers/DIGEST/{rootfs,bytes,diff-id,notes}
///   WORK_DIR/images/layers/DIGEST/proof.HOLDER   who has downloaded the blob
///
/// A layer's files follow from its blob alone, so no tenant can choose what
/// another gets. A layer appears by a rename after it is durable, and stays for
/// as long as an image links to it, be that cached or staged.
class layer_store {
public:
  /// @param root The cache's directory.
  /// @param holder Whose proofs count. It begins with a partition's name.
  layer_store(std::filesystem::path root, std::string holder);

  std::filesystem::path path_of(const std::string& layer) const {
    return root_ / "layers" / layer;
  }

  bool has(const std::string& layer) const;

  /// The layers that the holder need not download again.
  std::set<std::string> proven() const;

  /// Notes that the holder has downloaded the blob, if its layer is stored.
  void note_proof(const std::string& layer) const;

  /// Links the staged `image` to its layers, which need not be stored yet.
  /// The caller holds off evictions meanwhile.
  status link(const std::filesystem::path& image,
              const std::vector<std::string>& layers) const;

  /// Takes each layer in the directory `staged`, whose files are durable.
  status insert(const std::filesystem::path& staged) const;

  /// Moves the layers to which no image links into `trash`. The caller holds
  /// the cache's lock.
  void collect(const std::filesystem::path& trash) const;

private:
  std::filesystem::path root_;
  std::string holder_;
};

/// Makes the renames into and out of a directory durable. False with errno.
bool sync_renames(const std::filesystem::path& directory);

} // namespace agora
