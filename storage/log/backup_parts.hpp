// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/wall_clock.hpp"
#include "storage/log/backup_codec.hpp"

#include "agora/session/masters.pb.h"

namespace agora {

/// For a backup that is made now from a master's parts.
inline backup_header header_of(const session::BackupPart& first) {
  backup_header header;
  header.cluster_id = first.cluster_id();
  header.last = {first.last().term(), first.last().index()};
  header.newest = {first.epoch().generation(), first.epoch().term()};
  header.made_ns = to_nanoseconds(std::chrono::system_clock::now());
  return header;
}

} // namespace agora
