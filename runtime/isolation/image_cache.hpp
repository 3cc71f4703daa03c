// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/unique_fd.hpp"

#include <filesystem>
#include <string>

namespace agora {

/// Unpacked images, shared by an agent and its fetchers:
///
///   WORK_DIR/images/unpacked/DIGEST/{rootfs,config.json,bytes}
///   WORK_DIR/images/references/HASH    the digest that a reference last had
///   WORK_DIR/images/staging/KEY        what a fetcher is working on
///   WORK_DIR/containers/KEY/image      a link that keeps the image from
///   eviction
///
/// An image appears by a rename, so it is whole or absent.
class image_cache {
public:
  explicit image_cache(const std::filesystem::path& work_dir)
    : root_(work_dir / "images"), containers_(work_dir / "containers") {
    // nop
  }

  std::filesystem::path staging(const std::string& key) const {
    return root_ / "staging" / key;
  }

  std::filesystem::path lease_of(const std::string& key) const {
    return containers_ / key / "image";
  }

  /// Names what a reference means now: a local one changes with its files.
  static std::string name_of(const std::string& reference);

  /// Empty if the name is unknown.
  std::string digest_of(const std::string& name) const;

  /// Gives the container the image. False if that is not here.
  bool lease(const std::string& digest, const std::string& key) const;

  /// Takes the directory `image`, if it is not empty, as `digest`, leases it,
  /// and remembers the name.
  status insert(const std::filesystem::path& image, const std::string& digest,
                const std::string& name, const std::string& key) const;

  /// Moves images without a lease into `trash`, the least recently used first,
  /// until at most `bytes` are left.
  void evict(uint64_t bytes, const std::filesystem::path& trash) const;

  /// Holds the lock `name` until the result is closed. Empty if it is taken and
  /// `how` has LOCK_NB.
  unique_fd lock(const std::string& name, int how) const;

private:
  std::filesystem::path reference_file(const std::string& name) const;

  std::filesystem::path root_;
  std::filesystem::path containers_;
};

/// Whether it names files of the host, and not a registry.
bool is_local_image(const std::string& reference);

} // namespace agora
