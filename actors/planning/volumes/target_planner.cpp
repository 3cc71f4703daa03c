// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/volumes/target_planner.hpp"

#include "runtime/json/json_codec.hpp"
#include "runtime/placement/constraint_matcher.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/tag_codec.hpp"

#include <algorithm>
#include <set>

namespace agora {

namespace {

using wanted_transfer = target_planner::wanted_transfer;
using place_table = std::map<std::string, v1::Offer>;

bool mounts(const json_value& user, const std::string& role,
            const std::string& id) {
  return user["role"].text() == role
         && std::ranges::count(user["volumes"].items(), id, &json_value::text)
              > 0;
}

bool includes(const wanted_transfer& wanted, const std::string& id) {
  return std::ranges::count(wanted.volumes(), id) > 0;
}

/// "/shop/" for the named volume /shop/data; empty for other volumes.
std::string folder_of_volume(const session::VolumeList::Volume& one) {
  auto tag = tag_from_wire(one.resource());
  auto name = tag ? volume_name_of(*tag) : "";
  return name.substr(0, name.rfind('/') + 1);
}

place_table places_in(const session::AgentList& list) {
  place_table places;
  for (const auto& one : list.agents())
    places[one.info().id().value()] = place_of_agent(one);
  return places;
}

/// The agent that has the user's volumes, or that they are moving to.
std::string destination_of(const target_planner& facts,
                           const json_value& user) {
  for (const auto& one : facts.transfers.transfers())
    for (const auto& part : one.transfer().from())
      if (one.transfer().phase() < cluster::Transfer::SWITCHED
          && mounts(user, one.transfer().role(),
                    part.disk().persistence().id()))
        return one.transfer().target();
  for (const auto& one : facts.volumes.volumes())
    if (mounts(user, role_of(one), volume_id(one)))
      return one.agent_id().value();
  return {};
}

/// Whether another instance of the user's app runs on volumes elsewhere.
bool has_peer_beside(const target_planner& facts, const json_value& user,
                     const std::string& agent) {
  return std::ranges::any_of(facts.users, [&](const json_value& peer) {
    if (peer["id"].text() != user["id"].text()
        || peer["role"].text() != user["role"].text()
        || peer["isSuspended"].is_true() || peer["awaitsData"].is_true())
      return false;
    auto place = destination_of(facts, peer);
    return !place.empty() && place != agent;
  });
}

/// Takes the agents out of `allowed` that the user's constraints forbid.
status apply_constraints(const target_planner& facts, const json_value& user,
                         const place_table& places, place_table& allowed) {
  v1::Demand rules;
  if (auto bad = from_json(to_json(user["placement"]), rules))
    return bad;
  placement_rules::constraint_matcher matcher{rules};
  for (const auto& peer : facts.users)
    if (&peer != &user && peer["id"].text() == user["id"].text()
        && peer["role"].text() == user["role"].text())
      if (auto at = places.find(destination_of(facts, peer));
          at != places.end())
        matcher.add_peer(matcher.place_of(at->second));
  std::erase_if(allowed, [&](const auto& entry) {
    return matcher.first_violated(entry.second) >= 0;
  });
  return {};
}

} // namespace

v1::Offer place_of_agent(const session::AgentSummary& agent) {
  auto place = placement_rules::bare_offer(agent.info());
  const auto& support = agent.isolation();
  place.mutable_features()->set_architecture(support.architecture());
  place.mutable_features()->set_cgroups(
    support.has_cgroups() ? support.cgroups() : "none");
  return place;
}

std::string role_of(const session::VolumeList::Volume& one) {
  const auto& stack = one.resource().reservations();
  return stack.empty() ? "*" : stack.rbegin()->role();
}

wanted_transfer
target_planner::group_of(const session::VolumeList::Volume& first,
                         bool whole_folders) const {
  wanted_transfer wanted;
  wanted.set_role(role_of(first));
  wanted.set_source(first.agent_id().value());
  wanted.add_volumes(volume_id(first));
  for (std::vector open{&first}; !open.empty();) {
    const auto& one = *open.back();
    open.pop_back();
    auto folder = whole_folders ? folder_of_volume(one) : "";
    for (const auto& other : volumes.volumes()) {
      auto mounts_both = [&](const json_value& user) {
        return mounts(user, wanted.role(), volume_id(one))
               && mounts(user, wanted.role(), volume_id(other));
      };
      if (other.agent_id().value() != wanted.source()
          || role_of(other) != wanted.role()
          || includes(wanted, volume_id(other))
          || ((folder.empty() || folder != folder_of_volume(other))
              && std::ranges::none_of(users, mounts_both)
              && std::ranges::none_of(jobs, mounts_both)))
        continue;
      wanted.add_volumes(volume_id(other));
      open.push_back(&other);
    }
  }
  return wanted;
}

status target_planner::narrow(wanted_transfer& wanted,
                              const std::string& to) const {
  std::set<const json_value*> affected;
  for (const auto& id : wanted.volumes())
    for (const auto* list : {&users, &jobs})
      for (const auto& user : *list)
        if (mounts(user, wanted.role(), id) && !user["placement"].is_null())
          affected.insert(&user);
  auto places = places_in(agents);
  auto allowed = to.empty() ? places : place_table{{to, places[to]}};
  for (const auto* user : affected) {
    if (auto bad = apply_constraints(*this, *user, places, allowed))
      return bad;
    // A restore may always stay, even if the app's peers have moved since.
    if (wanted.restores() && to.empty())
      allowed[destination_of(*this, *user)];
    if (allowed.empty())
      return fail(errc::conflict,
                  "the constraints of " + (*user)["id"].text() + " allow "
                    + (to.empty() ? "no agent" : "no move to that agent"));
    for (const auto& port : (*user)["ports"].items())
      wanted.add_ports(static_cast<uint32_t>(port.number()));
  }
  if (!to.empty() || allowed.size() < places.size())
    for (const auto& entry : allowed)
      wanted.add_targets(entry.first);
  return {};
}

status target_planner::narrow_drain(const std::string& agent,
                                    volume::SetTransfer& change) const {
  for (const auto& one : volumes.volumes()) {
    auto is_user = [&](const json_value& user) {
      return mounts(user, role_of(one), volume_id(one));
    };
    auto has_it = [&](const wanted_transfer& other) {
      return other.role() == role_of(one) && includes(other, volume_id(one));
    };
    if (one.agent_id().value() != agent
        || (folder_of_volume(one).empty()
            && std::ranges::none_of(users, is_user))
        || std::ranges::any_of(change.start(), has_it))
      continue;
    auto& wanted = *change.add_start() = group_of(one, true);
    if (auto bad = narrow(wanted))
      return bad;
    // One of three members on three machines stays, and waits for its agent
    // while the others serve. An app's only instance would be down.
    if (wanted.targets_size() == 1 && wanted.targets(0) == agent
        && std::ranges::none_of(users, [&](const json_value& user) {
             return is_user(user) && has_peer_beside(*this, user, agent);
           }))
      return fail(errc::conflict,
                  "constraints allow no other agent for volume "
                    + volume_id(one)
                    + "; move the others with `agora volume move`, and drain "
                      "without --move-volumes");
  }
  return {};
}

} // namespace agora
