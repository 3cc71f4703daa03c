// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "database_handler.hpp"
#include <algorithm>
#include <utility>

namespace postgres {

bool database_handler::may_take_lock(const std::string& member) const {
  if (db.is_stopped || db.is_frozen
      || (!db.is_synchronous() && db.stale.contains(member)))
    return false;
  auto own = store.json_of("members/" + member);
  double running = 0;
  // A former primary may have more WAL than its successor, but not its commits.
  auto is_outdated = false;
  for (uint32_t number = 0; number < db.instances; ++number) {
    auto one = store.json_of("members/member" + std::to_string(number));
    running += one["state"].text() == "running" ? 1 : 0;
    is_outdated |= one["timeline"].number() > own["timeline"].number();
  }
  auto is_primary
    = own["state"].text() == "running"
      && (own["role"].text() == "master" || own["role"].text() == "primary");
  return !db.awaits_election
         || (!is_outdated
             && (is_primary || running >= db.wanted["instances"].number()));
}

response database_handler::take_lock(const request& asked) {
  if (!may_take_lock(asked.body))
    return json_response(200, false);
  auto answer = store.put("leader", asked);
  // It may take writes from now on, so no replacement may discard it.
  db.awaits_lock = db.awaits_lock && store.value_of("leader").empty();
  save();
  return answer;
}

void database_handler::review_stale() {
  constexpr double stale_seconds = 60;
  auto now = now_of(cluster_);
  for (uint32_t number = 0; number < db.instances; ++number) {
    auto member = "member" + std::to_string(number);
    auto& streamed_at = streamed_at_.try_emplace(member, now).first->second;
    if (db.is_synchronous() || member == store.value_of("leader")
        || is_streaming(member)) {
      streamed_at = now;
      db.stale.erase(member);
    } else if (now > streamed_at + stale_seconds) {
      db.stale.insert(member);
    }
  }
}

std::optional<instance_report> database_handler::successor() const {
  for (const auto& instance : app().instances)
    if (auto member = member_of(instance);
        instance.is_available && member != store.value_of("leader")
        && (db.is_synchronous() ? is_synchronous(member)
                                : !db.stale.contains(member)))
      return instance;
  return std::nullopt;
}

void database_handler::ask_watcher(
  const instance_report& member, const std::string& path,
  const std::function<void(const json_value&)>& done) {
  auto refusal = cluster_.send(
    {.url = "http://" + member.address + ":8009" + path,
     .timeout = std::chrono::seconds{4}},
    [self = shared_from_this(), done](const result<response>& answer) {
      auto body
        = parse_json(answer && answer->status == 200 ? answer->body : "");
      done(body ? *body : json_value{});
    });
  if (refusal)
    done({});
}

json_value database_handler::watched() const {
  constexpr double lifetime_seconds = 15;
  return watched_member_ == store.value_of("leader")
             && now_of(cluster_) < watched_at_ + lifetime_seconds
           ? watched_
           : json_value{};
}

/// Ends the lock of a primary that neither the store nor its synchronous
/// replica hears. That loses no commit even if it lives: it needs that replica
/// for each, and can choose another only by a write to the store.
void database_handler::review_lock() {
  // Patroni renews every 2 s, and the replica's test takes 1.5 s.
  constexpr double doubt_seconds = 3;
  if (!db.is_strict || doubts_lock_ || store.leaders_silence() < doubt_seconds)
    return;
  auto holder = instance_of(store.value_of("leader"));
  auto replica = successor();
  if (!holder || !replica)
    return;
  doubts_lock_ = true;
  ask_watcher(*replica,
              "/reaches/" + std::to_string(holder->number.value_or(0)),
              [this, member = member_of(*holder),
               witness = member_of(*replica)](const json_value& answer) {
                doubts_lock_ = false;
                if (answer["reaches"].is<bool>() && !answer["reaches"].is_true()
                    && db.is_strict && store.value_of("leader") == member
                    && is_synchronous(witness)
                    && store.leaders_silence() >= doubt_seconds)
                  store.end_lock();
              });
}

/// The key names no candidate, so Patroni still chooses a safe one, or none.
void database_handler::hand_over() {
  store.set("failover",
            to_json(json_object{{"leader", store.value_of("leader")}}));
}

status database_handler::switch_over() {
  auto replica = successor();
  if (db.is_deleted || !primary() || !replica
      || !is_streaming(member_of(*replica)))
    return fail(errc::conflict, db.id + " has no replica that could take over");
  hand_over();
  return {};
}

/// A primary with a full disk still answers Patroni, and so keeps its lock.
void database_handler::review_disk() {
  // The disks of the others may be about to fill too.
  constexpr double pause_seconds = 30;
  auto holder = instance_of(store.value_of("leader"));
  if (!holder || holder->address.empty() || now_of(cluster_) < watch_at_)
    return;
  watch_at_ = now_of(cluster_) + 2;
  auto member = member_of(*holder);
  ask_watcher(*holder, "/", [this, member](const json_value& facts) {
    if (facts.is_null())
      return;
    watched_ = facts;
    watched_member_ = member;
    watched_at_ = now_of(cluster_);
  });
  auto replica = successor();
  if (watched()["diskFault"].text().empty() || !replica
      || now_of(cluster_) < hand_over_at_)
    return;
  ask_watcher(*replica, "/", [this, member](const json_value& facts) {
    if (facts.is_null() || !facts["diskFault"].text().empty()
        || store.value_of("leader") != member
        || now_of(cluster_) < hand_over_at_)
      return;
    hand_over_at_ = now_of(cluster_) + pause_seconds;
    require(cluster_.record("disk_failed", db.id + ": " + member));
    hand_over();
  });
}

} // namespace postgres
