// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/images/blob_transfer.hpp"

#include <mutex>
#include <set>

namespace agora::images {

struct store_settings {
  /// Of one space.
  uint64_t space_bytes = uint64_t{100} << 30;
  /// For how long an image stays after its last use.
  std::chrono::seconds lifetime = std::chrono::hours{1};
  /// The share of the disk that stays free. The log is on it, and often an
  /// agent, which starts to evict data at 10 %.
  double headroom = 0.12;
};

struct image_id {
  std::string space;
  /// The blob with its manifest.
  std::string name;
};

struct stored_image {
  image_id id;
  /// Since its last use. Machines exchange ages, since their clocks may differ.
  std::chrono::seconds age{};
};

/// The images that one master keeps. Thread-safe; all calls block.
///
///   SPACE/blobs/NAME    each blob once
///   SPACE/images/NAME   empty; the image is whole, and was last used then
///   SPACE/sources/KEY   the NAME of the image that was built from some sources
///
/// Later releases must read this; tests/compatibility has a sample.
class image_store {
public:
  /// The directory is made with the first image.
  image_store(std::filesystem::path root, store_settings settings)
    : root_(std::move(root)), settings_(settings) {
    // nop
  }

  const store_settings& settings() const {
    return settings_;
  }

  /// Copies the blobs that it lacks. After a success, the image is durable.
  /// @returns errc::store_full, or the error of a source.
  status add(const stored_image& image,
             const std::vector<blob_source>& sources);

  /// Notes a use. False if it lacks the image.
  bool renew(const image_id& image);

  /// Such a note only saves a build, so it may get lost.
  void note_source(const image_id& image, const std::string& key) const;

  /// The image's name; empty if there is no note.
  std::string built_from(const std::string& space,
                         const std::string& key) const;

  /// The file of any blob.
  std::filesystem::path file_of(const image_id& blob) const {
    return root_ / blob.space / "blobs" / blob.name;
  }

  /// Reads a blob. If it is damaged, removes it and the images that need it, so
  /// that they can be added again.
  /// @returns whether it was damaged.
  bool drop_if_damaged(const image_id& blob);

  /// Sets or removes incomplete_store_mark.
  void note_completeness(bool is_complete) const;

  std::vector<stored_image> list() const;

  /// Of all spaces.
  uint64_t bytes() const;

  /// Renews the images in `named`, and removes those that have outlived their
  /// last use, with the blobs that no other has.
  /// @returns how many it has removed.
  size_t collect(const std::set<std::string>& named);

private:
  std::filesystem::path mark_of(const image_id& image) const {
    return root_ / image.space / "images" / image.name;
  }

  status provide(const std::string& space, const blob_descriptor& blob,
                 const std::vector<blob_source>& sources);
  status commit(const stored_image& image,
                const std::vector<blob_descriptor>& blobs);
  result<std::vector<blob_descriptor>> parts_of(const image_id& image) const;
  /// A backup may have the mark of an image that arrived while it was made.
  bool lacks_blob(const image_id& image) const;
  void sweep(const std::string& space) const;

  const std::filesystem::path root_;
  const store_settings settings_;
  /// A collection must not come between the look at a file and its renewal.
  std::mutex mutex_;
};

/// A file in the root of a store that lacks images of other masters. A backup
/// of that store must not pass for a whole one.
inline constexpr const char* incomplete_store_mark = "incomplete";

/// Adds the names of all blobs that `bytes` has as "sha256:NAME".
void find_digests(std::string_view bytes, std::set<std::string>& names);

} // namespace agora::images
