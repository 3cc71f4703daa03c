// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/sandbox/staged_volumes.hpp"

namespace agora {

/// One volume of a transfer, on one agent. Each step is durable, can be
/// repeated after a crash, and deletes no data that a task could have used.
struct volume_switch {
  volume_switch(const std::filesystem::path& work_dir,
                const std::string& transfer, const resource_tag& volume);

  /// Syncs the staged data. If there is none, it stages an unused volume.
  status seal() const;
  bool is_sealed() const;

  /// Puts the staged data in place, and retains what was there.
  status place() const;

  /// Retains what is in place.
  status retire() const;

  /// Retains what `place` has put in place, and deletes what is still staged.
  status undo() const;
  /// Stages the data that `owner` has retained. Fails if there is none.
  status revive(const std::string& owner, bool only_checks) const;
  /// The reverse of `revive`.
  status unstage(const std::string& owner) const;
  /// The reverse of `place`. The new data is retained for `owner`.
  status put_back(const std::string& owner) const;

  std::filesystem::path staged;
  volume_remove live;
};

} // namespace agora
