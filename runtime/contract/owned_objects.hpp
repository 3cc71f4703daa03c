// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

// How the apps and jobs of a durable scheduler name their owner. These labels
// are stored, so they never change.

namespace agora {

/// The name of the owning framework.
inline constexpr const char* owner_label = "agora.owner";

/// Its id. A later framework of the same name lacks the state that belongs to
/// the app's data, and must not take the app over.
inline constexpr const char* owner_id_label = "agora.owner-id";

/// How the lost data of an owned app returns. Its owner has the backups, which
/// `agora volume restore` does not read.
inline std::string restore_by_owner(const std::string& owner,
                                    const std::string& app) {
  return owner == "agora-postgres"
           ? "`agora-postgres restore " + app
               + " --lost --as NEW` brings back what is archived"
           : "only its owner, the framework " + owner + ", can bring it back";
}

} // namespace agora
