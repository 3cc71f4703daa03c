// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/disks/disk_meter.hpp"

namespace agora {

/// Adds the retained volumes below `root`; a new one has no size yet. Blocks.
void add_retained_volumes(const std::filesystem::path& root,
                          leftover_map& known);

/// Completes a scan with the retained volumes alone, which needs no disk_meter.
/// Each is measured once, by the lengths of its files. Blocks.
disk_scan scan_retained(disk_scan scan, const std::filesystem::path& root);

} // namespace agora
