// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/replication/peer_sessions.hpp"
#include "actors/replication/replica_options.hpp"
#include "runtime/base/result.hpp"
#include "storage/consensus/configuration.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace agora {

/// Founds a cluster: collects the uids of all the members that there shall be,
/// who must be there and must not belong to a cluster yet. So a member that has
/// lost its disk, and is told to found as before, finds the cluster that it
/// belonged to, and founds none.
class founding {
public:
  founding(member_uid self, const replica_options& options);

  /// A peer has introduced itself.
  /// @returns errc::conflict: it belongs to a cluster, or has another number
  ///          than was said, or its data directory is a copy: nothing can be
  ///          founded, and somebody has to look.
  status heard(const replica_introduction& who);

  /// Whether `who` founds the cluster, and this one waits to be taken in: of
  /// several that are told to found, the one with the lowest number does it.
  bool gives_way_to(const replica_introduction& who) const;

  /// The members, when all have been heard.
  std::optional<result<configuration>> members() const;

  /// The numbers of those that are awaited, for people.
  std::string awaited() const;

private:
  std::vector<log_member> members_;
};

/// The other members of a log that `options` do not name as peers, for people.
/// One that lost its disk and is told to found would ask the peers, and not
/// these, whether there is a cluster: if the disks of all peers are empty as
/// well, it would found a second one.
std::string unnamed_members(const configuration& members, member_uid self,
                            const replica_options& options);

/// Whether a member that is run with `options` may be one of several. Once its
/// disk is lost, nothing tells the next start from the very first: so this is
/// asked while it has the disk, at its start and before it takes anybody in.
/// @returns errc::invalid_config: it is told to found, and has no peer to ask
///          whether there is a cluster.
status check_one_of_several(const replica_options& options);

} // namespace agora
