// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/leadership/version_raise.hpp"

#include "storage/cluster/cluster_limits.hpp"

#include <algorithm>

namespace agora {

bool is_too_old_to_serve(uint32_t version) {
  return version != 0 && version < previous_release;
}

std::optional<cluster::Entry>
version_raise::review(uint32_t present, uint32_t understood,
                      const master_settings& settings) {
  // A master that is away can return only with the previous release or a newer
  // one. So it need not be waited for, which would block an old cluster.
  auto version = std::clamp(understood, previous_release, cluster_version);
  awaited_ = 0;
  if (present == 0 || version <= std::max(present, proposed_))
    return std::nullopt;
  // Older programs refuse a raised state, so the backup is the only way back.
  if (settings.backup_before_raise && !settings.backup_before_raise(version)) {
    awaited_ = version;
    return std::nullopt;
  }
  proposed_ = version;
  cluster::Entry raised;
  raised.set_version(version);
  raised.mutable_cluster_version_raised()->set_version(version);
  return raised;
}

} // namespace agora
