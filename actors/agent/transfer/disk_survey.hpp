// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/volume/transfers.pb.h"

#include <filesystem>
#include <set>

// Looks at the volumes of one disk, whose `root` is the volume root or a disk's
// link there. Both calls block.

namespace agora {

struct disk_census {
  volume::DataCensus data;
  /// The ids of the transfers that have staged data here.
  std::set<std::string> staged;
  /// The roots of the other disks, if this is the volume root.
  std::set<std::filesystem::path> links;
};

/// Lists the data that a disk has, which is quick.
result<disk_census> count_volumes(const std::filesystem::path& work_dir,
                                  const std::filesystem::path& root);

/// Deletes what the `abandoned` transfers have staged, and reports the uses of
/// the volumes. That may take minutes.
result<volume::TransferReport>
measure_volumes(const std::filesystem::path& root,
                const std::set<std::string>& abandoned);

} // namespace agora
