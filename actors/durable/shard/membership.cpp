// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/shard/membership.hpp"

#include <algorithm>

namespace agora::shards {

namespace {

uint64_t lag_of(const session::MasterEntry& member,
                const session::MasterList& members) {
  return members.commit_index()
         - std::min(member.match_index(), members.commit_index());
}

} // namespace

result<std::optional<session::ChangeMasters>>
plan_join(const Join& join, const session::MasterList& members) {
  // Under load, every follower is a few entries behind.
  constexpr uint64_t usual_lag = 64;
  std::optional<session::ChangeMasters> change{std::in_place};
  if (members.leader() != members.answered_by() || members.changing())
    return fail(errc::conflict, "the members are changing");
  auto holder = std::ranges::find(members.masters(), join.number(),
                                  &session::MasterEntry::number);
  if (holder == members.masters().end()) {
    change->mutable_add()->set_number(join.number());
    change->mutable_add()->set_address(join.address());
  } else if (holder->uid() != join.uid()) {
    if (holder->connected())
      return fail(errc::conflict, "its predecessor still runs");
    change->mutable_remove()->set_number(join.number());
  } else if (holder->learner() || !holder->connected()
             || holder->has_divergence() || holder->match_index() == 0
             || lag_of(*holder, members) > usual_lag) {
    // An upgrade stops the next member once this one is ready.
    return fail(errc::conflict, "it is catching up");
  } else {
    change.reset();
  }
  return change;
}

std::optional<session::ChangeMasters>
plan_handover(const session::MasterList& members) {
  const session::MasterEntry* heir = nullptr;
  for (const auto& member : members.masters())
    if (member.number() != members.answered_by() && member.connected()
        && !member.learner()
        && (heir == nullptr || member.match_index() >= heir->match_index()))
      heir = &member;
  if (heir == nullptr || members.leader() != members.answered_by())
    return std::nullopt;
  session::ChangeMasters change;
  change.mutable_transfer()->set_to(heir->number());
  return change;
}

void describe_members(const session::MasterList& members, MemberStatus& into) {
  for (const auto& member : members.masters()) {
    auto& shown = *into.add_members();
    shown.set_instance(member.number() - 1);
    shown.set_votes(!member.learner() && !member.has_divergence());
    shown.set_is_connected(member.connected());
    shown.set_lag(lag_of(member, members));
  }
}

} // namespace agora::shards
