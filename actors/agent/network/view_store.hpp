// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// Keeps the view for an agent that restarts while no master leads. The file is
// a snapshot and the updates since, each after its length. It is not synced,
// because no task survives a power cut.
#pragma once

#include "actors/agent/network/network_view.hpp"

#include <filesystem>
#include <optional>

namespace agora::network {

struct view_write {
  /// If not, the bytes are appended.
  bool replaces = false;
  std::string bytes;
};

/// What the file still lacks. Too many updates give way to a snapshot, so a
/// hanging disk does not make it grow.
class view_journal {
public:
  /// @param view Has the update already.
  void add(const Update& update, const network_view& view);

  /// Unset if the file has all updates.
  std::optional<view_write> take();

  /// A write has failed. The file is gone, so the next update starts it anew.
  void forget_file();

private:
  view_write pending_;
  /// How much may be appended before the file is written anew.
  size_t room_bytes_ = 0;
};

/// As far as the file can be read.
network_view load_view(const std::filesystem::path& file);

/// @returns errc::io_failed. The file is then removed, since a restart must not
///          bring an old policy back.
status write_view(const std::filesystem::path& file, const view_write& write);

} // namespace agora::network
