// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"

#include <map>
#include <set>
#include <string>

namespace agora::kit {

/// What a stored definition can ask of a scheduler that older releases would
/// ignore. Each has a key in requirements.cpp.
enum class feature : uint8_t {
  // Of services.
  named_networks,
  executors,
  disks,
  read_only_volumes,
  pull_config,
  shared_cgroups,
  docker_parameters,
  inferred_definitions,
  canary,
  canary_criteria,
  autoscale,
  sleep,
  /// Only while a volume has yet to grow, to be added or to be taken over.
  volume_changes,
  preemption,
  // Of jobs: preemptible ones and gangs.
  demands,
  /// Failure steps, outputs, required parameters and arrays sized by them.
  pipelines,
  // Of both.
  /// Also CSI drivers.
  external_volumes,
  cluster_network,
  backups,
  backup_trials,
  /// All keys that came with Compose projects.
  compose,
};

using feature_set = std::set<feature>;

/// Keeps older schedulers from running definitions without what they do not
/// know. While a feature is in use, the state has a key for it that only
/// schedulers with the feature can load. The others exit before they act.
class requirements {
public:
  explicit requirements(commit_queue& commits) : commits_(commits) {
    // nop
  }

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
  /// The records that need each stored key.
  std::map<feature, std::set<std::string>> users_;
};

} // namespace agora::kit
