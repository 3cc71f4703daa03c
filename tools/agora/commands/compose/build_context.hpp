// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/compose_translation.hpp"
#include "runtime/process/files/file_tree.hpp"
#include "tools/agora/commands/compose/ignore_rules.hpp"

#include <map>

namespace agora::compose {

/// Of the files that the steps of one build name.
inline constexpr uint64_t context_bytes_limit = uint64_t{1} << 30;
inline constexpr size_t context_entries_limit = 200'000;

struct local_context {
  std::string root;
  ignore_rules rules;
  /// Where the rules are from, or would be.
  std::string rules_file;
  /// The files of the project's build secrets that the rules leave in it.
  std::set<std::string> secrets = {};
};

/// The files that the steps of a build name.
struct build_sources {
  /// Their paths are ./CONTEXT/PATH.
  std::vector<files::tree_entry> entries;
  /// Equal for an equal recipe and equal files. As in Docker, times do not
  /// count.
  std::string fingerprint;
};

/// All that a builder gets for one image; see
/// runtime/images/build_protocol.hpp.
struct build_context {
  json_value request;
  /// By their names in the request.
  std::map<std::string, local_context> locals = {};
  /// Equal for an equal Dockerfile and equal arguments. As in Docker, the
  /// values of secrets do not count.
  std::string recipe = {};
  /// Equal for the services that get the very same image.
  std::string definition = {};
  /// It is built even if the servers have an image of its sources.
  bool is_volatile = false;
  /// Those of its service, which include the `platform`.
  json_value constraints = {};

  /// Lists and hashes the local files that the steps name.
  /// @param inputs From a builder; see images::inputs_annotation.
  /// @returns errc::too_large beyond the limits, with the largest folders.
  [[nodiscard]] result<build_sources>
  read_sources(const json_value& inputs) const;

  /// Opens the local file of an entry; negative with errno.
  [[nodiscard]] int open_file(const files::tree_entry& entry) const;
};

/// Fails if a context has the file of a build secret. It is for a build by
/// Docker, which does not say what files its steps name.
status check_secrets_ignored(const model& source, const json_value& build);

/// Reads the Dockerfile, the rules of the contexts and the secrets.
result<build_context> read_build_context(const model& source,
                                         const image_request& request,
                                         bool pulls);

} // namespace agora::compose
