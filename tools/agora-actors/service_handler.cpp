// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-actors/service_handler.hpp"

#include <algorithm>

namespace agora::actors_operator {

using durable::owned_report;
using durable::verdict;

void require(const status& done) {
  if (done)
    throw std::runtime_error{text_of(done)};
}

namespace {

/// The leader's view of a member that it reaches, or null.
json_value connected_member(const shard_sight& sight, uint32_t number) {
  for (const auto& member : sight.status["members"].items())
    if (member["instance"].integer() == number
        && member["is_connected"].is_true())
      return member;
  return {};
}

} // namespace

bool is_voting(const shard_sight& sight, uint32_t number) {
  return connected_member(sight, number)["votes"].is_true();
}

void service_handler::save() const {
  const auto& actors = watched.stored;
  require(cluster.store("services" + actors.id, to_json(actors.to_record())));
  if (actors.is_secure)
    for (const auto* name : {"member-key", "token"})
      require(cluster.generate_secret(actors.secret(name)));
  for (uint32_t shard = 0; shard < actors.shards(); ++shard)
    require(cluster.own_app(actors.app(shard)));
}

std::vector<owned_report> service_handler::apps() const {
  std::vector<owned_report> reports(watched.stored.shards());
  for (uint32_t shard = 0; shard < reports.size(); ++shard)
    reports[shard] = cluster.find_owned(watched.stored.app_id(shard))
                       .value_or(owned_report{});
  return reports;
}

bool service_handler::is_complete() const {
  auto reports = apps();
  for (uint32_t shard = 0; shard < reports.size(); ++shard)
    for (uint32_t number = 0; number < watched.stored.members(); ++number)
      if (reports[shard].is != verdict::succeeded
          || !is_voting(watched.shards[shard], number))
        return false;
  return true;
}

void service_handler::release(json_value program) const {
  auto& actors = watched.stored;
  auto was_refused = !std::exchange(actors.refusal, {}).empty();
  actors.candidate = {};
  // After a refusal it is checked again, or the doctor would keep reporting
  // that.
  if (!was_refused && to_json(program) == to_json(actors.program))
    return;
  ++actors.release;
  auto reports = apps();
  // A program that is down cannot be asked, and must be replaceable. A member
  // also checks the schema itself, before it leads.
  if (actors.logs.empty() || std::ranges::all_of(reports, is_down)) {
    actors.program = std::move(program);
    return;
  }
  actors.candidate = std::move(program);
  require(cluster.own_job(actors.check_job(reports)));
}

void service_handler::end_founding() const {
  auto& actors = watched.stored;
  if (!is_complete())
    return;
  std::vector<std::string> logs;
  logs.reserve(watched.shards.size());
  for (const auto& sight : watched.shards)
    logs.push_back(sight.status["log"].text());
  if (!actors.loading_logs.empty() && logs != actors.loading_logs) {
    actors.refusal = "a volume was lost during the restore; repeat that";
    actors.awaits_restore = true;
  } else if (actors.awaits_restore && !actors.loading_logs.empty()) {
    return;
  }
  (actors.awaits_restore ? actors.loading_logs : actors.logs) = std::move(logs);
  save();
}

void service_handler::follow_release() const {
  auto& actors = watched.stored;
  if (!actors.candidate.is_null()) {
    auto check = cluster.find_owned(actors.check_id());
    if (!check || check->is == verdict::pending)
      return;
    auto candidate = std::exchange(actors.candidate, {});
    if (check->is == verdict::failed) {
      actors.refusal = "the new program has failed its check, and `agora logs "
                       + actors.check_id() + "` says why: " + check->message;
      return save();
    }
    if (actors.former.is_null())
      actors.former = actors.program;
    actors.program = std::move(candidate);
    return save();
  }
  if (actors.former.is_null())
    return;
  auto reports = apps();
  if (auto broken
      = std::ranges::find(reports, "crashing", &owned_report::health);
      broken != reports.end()) {
    actors.refusal = "the new program was taken back: " + broken->message;
    actors.program = std::exchange(actors.former, {});
    save();
  } else if (is_complete()) {
    actors.former = {};
    save();
  }
}

/// Only while all others vote. Otherwise that volume may have the last copy of
/// a write, and only its return can give the shard a majority.
void service_handler::replace_dead_member(uint32_t shard,
                                          const owned_report& app) const {
  const auto& actors = watched.stored;
  auto& sight = watched.shards[shard];
  auto before = std::exchange(sight.unavailable_since, {});
  for (const auto& member : app.instances) {
    // One that is connected may be amid a long copy of the state.
    if (member.is_available || !member.number
        || !connected_member(sight, *member.number).is_null())
      continue;
    auto& since = sight.unavailable_since[member.key]
      = before.contains(member.key) ? before[member.key] : cluster.now();
    // During the founding, an empty first member would found a second log.
    auto may_go = actors.members() > 1 && !actors.logs.empty();
    for (uint32_t other = 0; other < actors.members(); ++other)
      may_go = may_go && (other == *member.number || is_voting(sight, other));
    const std::chrono::seconds timeout{
      actors.wanted["replaceAfterSeconds"].integer()};
    if (!may_go || member.host.empty() || cluster.now() < since + timeout)
      continue;
    since = cluster.now();
    require(cluster.replace_instance(app.id, member));
    require(cluster.record("member_replaced",
                           "member " + std::to_string(*member.number) + " of "
                             + app.id + " on " + member.host + " was dead"));
  }
}

void service_handler::review() const {
  constexpr std::chrono::seconds sight_life{4};
  auto reports = apps();
  for (uint32_t shard = 0; shard < reports.size(); ++shard) {
    if (watched.shards[shard].seen_at + sight_life < cluster.now())
      watched.shards[shard].status = {};
    replace_dead_member(shard, reports[shard]);
  }
  if (watched.stored.logs.empty())
    end_founding();
  else
    follow_release();
}

} // namespace agora::actors_operator
