// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/contract/actor_members.hpp"

#include <string>

// How the apps and jobs of a durable scheduler name their owner. These labels
// are stored, so they never change.

namespace agora {

/// The name of the owning framework.
inline constexpr const char* owner_label = "agora.owner";

/// Its id. A later framework of the same name lacks the state that belongs to
/// the app's data, and must not take the app over.
inline constexpr const char* owner_id_label = "agora.owner-id";

/// A managed framework with this role, below a parent that has the whole
/// cluster, gets a token for the whole cluster. It needs that for its apps.
inline constexpr const char* cluster_operators_role = "agora-operators";

/// The operator that comes with Agora. A service framework starts it on
/// request.
inline constexpr const char* postgres_operator_name = "agora-postgres";

/// An agent with this feature retains a deleted app's data for an hour at
/// least, which the move of that data to another app relies on.
inline constexpr const char* retains_volumes_feature = "retains-volumes";

/// How the lost data of an owned app returns. Its owner has the backups, which
/// `agora volume restore` does not read.
inline std::string restore_by_owner(const std::string& owner,
                                    const std::string& app) {
  if (owner == actor_members::operator_name)
    return "its shard's other members bring it back, or else `agora actors "
           "deploy --restore` does";
  return owner == postgres_operator_name
           ? "`agora-postgres restore " + app
               + " --lost` brings back what is archived"
           : "only its owner, the framework " + owner + ", can bring it back";
}

/// Why nobody else deletes an owned app.
inline std::string deletion_by_owner(const std::string& owner,
                                     const std::string& app) {
  if (owner == actor_members::operator_name)
    return app + " has durable actors; `agora actors destroy "
           + app.substr(0, app.rfind('/')) + "` deletes them";
  return owner == postgres_operator_name
           ? app + " is a database; `agora-postgres delete " + app
               + "` deletes it"
           : app + " belongs to the framework " + owner
               + ", which would bring it back; if that is gone, use --force";
}

} // namespace agora
