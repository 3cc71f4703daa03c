// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"

#include <array>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace agora::kit {

/// What a stored definition can ask of a scheduler that older releases would
/// ignore. Most features are named only by the options of their keys. These are
/// the ones that code finds, because they depend on a value.
namespace feature {

// Of services.
inline constexpr std::string_view named_networks = "named-networks";
inline constexpr std::string_view disks = "disks";
inline constexpr std::string_view read_only_volumes = "read-only-volumes";
inline constexpr std::string_view docker_parameters = "docker-parameters";
inline constexpr std::string_view inferred_definitions = "inferred-definitions";
inline constexpr std::string_view sleep = "sleep";
/// Only while a volume has yet to grow, to be added or to be taken over.
inline constexpr std::string_view volume_changes = "volume-changes";
/// Of jobs: failure steps, outputs, required parameters and arrays sized by
/// them.
inline constexpr std::string_view pipelines = "pipelines";
/// Of both.
inline constexpr std::string_view cluster_network = "cluster-network";

inline constexpr std::array found_by_code{
  named_networks,       disks, read_only_volumes, docker_parameters,
  inferred_definitions, sleep, volume_changes,    pipelines,
  cluster_network};

} // namespace feature

/// The names are constants, or belong to a message's descriptor.
using feature_set = std::set<std::string_view>;

/// Keeps older schedulers from running definitions without what they do not
/// know. While a feature is in use, the state has a key for it that only
/// schedulers with the feature can load. The others exit before they act.
class requirements {
public:
  /// @param declared The features that the options of keys name.
  explicit requirements(commit_queue& commits, feature_set declared = {});

  /// @returns false unless the key is that of a feature of this release.
  bool load(const std::string& key);

  /// Notes all that a record needs now. Call it before the record is written,
  /// so that no crash leaves the record without the keys.
  void note(const std::string& record, const feature_set& needed);

  /// The same for a record that was stored with its keys. It writes nothing.
  void note_loaded(const std::string& record, const feature_set& needed);

  /// Call it after the records that needed the keys have been rewritten.
  void erase_unused();

private:
  commit_queue& commits_;
  /// The features of this release, by their stored keys.
  std::map<std::string, std::string_view> known_;
  /// The records that need each stored key.
  std::map<std::string_view, std::set<std::string>> users_;
};

} // namespace agora::kit
