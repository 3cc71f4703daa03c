// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/isolation/layer_store.hpp"
#include "runtime/process/unique_fd.hpp"

#include <chrono>
#include <filesystem>
#include <string>

namespace agora {

/// Unpacked images, shared by an agent and its fetchers:
///
///   WORK_DIR/images/unpacked/DIGEST/{rootfs,config.json,bytes}    a flat image
///   WORK_DIR/images/stacked/DIGEST/{top,1,2,...,config.json,bytes}
///                                      an image of layers; see image_layers
///   WORK_DIR/images/layers             see layer_store
///   WORK_DIR/images/references/[PARTITION.]HASH    what a name last meant,
///                                                  or where it was found
///   WORK_DIR/images/staging/KEY        what a fetcher is working on
///   WORK_DIR/containers/KEY/image      a link that keeps the image from
///   eviction
///   WORK_DIR/containers/KEY/next-image    the same for its successor's image
///
/// An image appears by a rename, so it is whole or absent. It is stored once,
/// but a role reaches it only by its own references, and gets those only by
/// having downloaded each layer. Knowing a digest or a manifest is not enough.
class image_cache {
public:
  /// The cache as the tasks of `role` see it. What they have pulled with the
  /// agent's login is out of their reach without that login.
  explicit image_cache(const std::filesystem::path& work_dir,
                       const std::string& role = {},
                       bool has_agent_login = true);

  std::filesystem::path staging(const std::string& key) const {
    return root_ / "staging" / key;
  }

  std::filesystem::path lease_of(const std::string& key) const {
    return containers_ / key / "image";
  }

  /// Has the registry's digest of a tag that was resolved for the container.
  std::filesystem::path digest_note_of(const std::string& key) const {
    return containers_ / key / "image-digest";
  }

  /// Names an image by its registry's digest. No reference has a space.
  static std::string name_of_digest(const std::string& digest) {
    return "digest " + digest;
  }

  /// The newest digest by which the role has pulled the image of that name;
  /// empty for none. It reads all references.
  std::string registry_digest_of(const std::string& name) const;

  /// Names what a reference means now: a local one changes with its files.
  static std::string name_of(const std::string& reference);

  /// Empty if the name is unknown.
  std::string digest_of(const std::string& name) const;

  /// Gives the container the image of that name. False if there is none.
  bool lease(const std::string& name, const std::string& key) const;

  /// Lets the container `holder` keep the image of `key` from eviction too, in
  /// place of the one that it has held so far.
  void share_lease(const std::string& key, const std::string& holder) const;

  void remember(const std::string& name, const std::string& digest) const;

  /// Notes that the registry, asked at that time, has confirmed what `name`
  /// means.
  void confirm(const std::string& name,
               std::filesystem::file_time_type asked) const;

  /// Gives the container the image of a tag that it is to resolve, and notes
  /// the digest. False unless the registry has confirmed the tag since then.
  bool lease_resolved(const std::string& reference, const std::string& key,
                      std::filesystem::file_time_type since) const;

  /// The name of a tag that is resolved for a pin.
  static std::string name_of_pinned(const std::string& reference) {
    return "pinned " + name_of(reference);
  }

  bool is_confirmed_since(const std::string& name,
                          std::filesystem::file_time_type since) const;

  /// Keeps a line about where the registry has `name`, until the image that
  /// `name` means now is evicted.
  void remember_location(const std::string& name,
                         const std::string& location) const;

  /// Empty if it is unknown, or older than `age`.
  std::string location_of(const std::string& name,
                          std::chrono::seconds age) const;

  /// Takes the directory `image`, if it is not empty, as `digest`, leases it,
  /// and remembers the name.
  status insert(const std::filesystem::path& image, const std::string& digest,
                const std::string& name, const std::string& key) const;

  /// The layers, with the role's proofs.
  layer_store layers() const;

  /// Links the directory `image` in a fetcher's staging to its layers, which
  /// keeps them from eviction.
  status hold_layers(const std::filesystem::path& image,
                     const std::vector<std::string>& names) const;

  /// Moves images without a lease into `trash`, as plan_evictions chooses,
  /// until at most `bytes` are left. A layer counts once, and goes with the
  /// last image that has it.
  void evict(uint64_t bytes, const std::filesystem::path& trash) const;

  /// Holds the lock `name` until the result is closed. Empty if it is taken.
  unique_fd try_lock(const std::string& name) const;

private:
  std::filesystem::path reference_file(const std::string& name) const;
  /// Below the cache's directory; empty if the image is not cached.
  std::filesystem::path place_of(const std::string& digest) const;
  unique_fd open_lock(const char* file) const;
  /// @param how LOCK_EX to evict, LOCK_SH to prevent that.
  unique_fd lock_all(int how) const;

  std::filesystem::path root_;
  std::filesystem::path containers_;
  std::string partition_;
  bool has_agent_login_;
};

/// Whether it names files of the host, and not a registry.
bool is_local_image(const std::string& reference);

/// The file or directory of a local image.
std::string local_image_path(const std::string& reference);

} // namespace agora
