// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/replication/founding.hpp"

#include <algorithm>

namespace agora {

namespace {

void add_name(std::string& names, const log_member& member) {
  names += (names.empty() ? "" : ", ") + std::to_string(member.number) + " at "
           + member.address;
}

} // namespace

founding::founding(member_uid self, const replica_options& options) {
  members_.push_back({self, options.number, to_string(options.address)});
  for (auto& peer : options.peers)
    members_.push_back({{}, peer.number, to_string(peer.address)});
}

status founding::heard(const replica_introduction& who) {
  auto name = "master " + std::to_string(who.number);
  if (!who.cluster_id.empty())
    return fail(errc::conflict,
                name + " belongs to cluster " + who.cluster_id
                  + " already: if this one had a part in it and has lost its "
                    "disk, say 'agora masters remove' there, and then 'agora "
                    "masters add'");
  for (auto& member : members_)
    if (member.uid == who.uid && member.number != who.number)
      return fail(errc::conflict,
                  name + " and master " + std::to_string(member.number)
                    + " have the same data directory, or one is a copy of the "
                      "other: empty one of them");
  auto place
    = std::find_if(members_.begin() + 1, members_.end(), [&](auto& member) {
        return member.number == who.number;
      });
  if (place != members_.end())
    place->uid = who.uid;
  return {};
}

bool founding::gives_way_to(const replica_introduction& who) const {
  return who.founds && who.number < members_.front().number
         && std::any_of(members_.begin() + 1, members_.end(),
                        [&](auto& member) {
                          return member.number == who.number;
                        });
}

std::optional<result<configuration>> founding::members() const {
  for (auto& member : members_)
    if (member.uid == member_uid{})
      return std::nullopt;
  return configuration::make(members_);
}

std::string founding::awaited() const {
  std::string names;
  for (auto& member : members_)
    if (member.uid == member_uid{})
      add_name(names, member);
  return names;
}

std::string unnamed_members(const configuration& members, member_uid self,
                            const replica_options& options) {
  std::string names;
  for (auto& member : members.members())
    if (member.uid != self
        && std::none_of(options.peers.begin(), options.peers.end(),
                        [&](auto& peer) {
                          return to_string(peer.address) == member.address;
                        }))
      add_name(names, member);
  return names;
}

status check_one_of_several(const replica_options& options) {
  if (!options.bootstrap || !options.peers.empty())
    return {};
  return fail(errc::invalid_config,
              "master " + std::to_string(options.number)
                + " cannot be one of several while it has --bootstrap and no "
                  "other master in --peers: if it lost its disk, it would "
                  "found a second cluster. Start it again without --bootstrap, "
                  "or with all masters in --peers");
}

} // namespace agora
