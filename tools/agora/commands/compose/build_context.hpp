// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/compose_translation.hpp"
#include "runtime/process/files/file_tree.hpp"

#include <set>

namespace agora::compose {

/// Of all local contexts of one build.
inline constexpr uint64_t context_bytes_limit = uint64_t{1} << 30;
inline constexpr size_t context_entries_limit = 200'000;

/// All that a builder gets for one image; see
/// runtime/images/build_protocol.hpp.
struct build_context {
  json_value request;
  /// Below "./0" is the service's context, and then follow its additional ones.
  std::vector<files::tree_entry> entries;
  /// The local directories, by those numbers.
  std::vector<std::string> roots = {};
  /// Equal for equal sources and arguments. As in Docker, the times of files
  /// and the values of secrets do not count.
  std::string fingerprint = {};
  /// The fingerprint does not cover all that the build is to see.
  bool is_volatile = false;
  /// Of its task: "bridge", "host" or "none".
  std::string network = "bridge";
  /// The base images that this network does not reach, so the agent pulls them.
  std::set<std::string> pulled_images = {};
  /// Those of its service, which include the `platform`.
  json_value constraints = {};

  /// Opens the local file of an entry; negative with errno.
  [[nodiscard]] int open_file(const files::tree_entry& entry) const;
};

/// Lists and hashes the local files. It follows no link.
/// @returns errc::too_large beyond the limits, with the largest folders.
result<build_context> read_build_context(const model& source,
                                         const image_request& request,
                                         bool pulls);

} // namespace agora::compose
