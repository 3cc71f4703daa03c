// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <optional>
#include <string>

// Which repository the cluster's own backups go to.

namespace agora {

class cluster_key;
class cluster_state;
struct operator_call;

/// The choice is a secret of this role, so that all masters and each backup
/// have it. No real role has such a name, so no operator can change it.
inline constexpr const char* backup_target_role = "-backup";

struct backup_target {
  /// The repository's name, and its secret, which is empty if it was removed.
  std::string name;
  std::string secret;
  /// Differs after each set_backup_target.
  std::string order;

  bool operator==(const backup_target&) const = default;
};

/// Nothing if the backups go to no repository.
std::optional<backup_target> find_backup_target(const cluster_state& state,
                                                const cluster_key& key);

/// The operator's request; see operator_call.
status set_backup_target(const operator_call& call);

} // namespace agora
