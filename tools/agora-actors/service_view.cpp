// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-actors/service_view.hpp"

#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::actors_operator {

namespace {

std::string count_in(const json_value& object, std::string_view key) {
  return std::to_string(object[key].integer());
}

uint32_t voters_of(const watched_service& watched, uint32_t shard) {
  uint32_t voters = 0;
  for (uint32_t number = 0; number < watched.stored.members(); ++number)
    voters += is_voting(watched.shards[shard], number) ? 1 : 0;
  return voters;
}

std::string problem_of(const watched_service& watched, uint32_t shard) {
  const auto& actors = watched.stored;
  const auto& sight = watched.shards[shard];
  // An upgrade stops one member after the other. The app's own health tells
  // of a shard that has none.
  auto has_lasted
    = std::ranges::any_of(sight.unavailable_since, [&](const auto& member) {
        return member.second + std::chrono::seconds{30} < sight.seen_at;
      });
  if (has_lasted && voters_of(watched, shard) < actors.members())
    return "the shard has no spare vote, so one more failure stops it";
  if (sight.status["parked"].integer() > 0)
    return count_in(sight.status, "parked")
           + " messages wait for a handler that this program lacks; deploy one "
             "that has it";
  if (const auto& counters = sight.status["counters"];
      counters["dead"].integer() > 0)
    return "dead letters: " + count_in(counters, "dead")
           + "; `agora actors letters " + actors.id + "` shows them";
  return {};
}

std::pair<const char*, std::string> state_of(const service_handler& handler) {
  const auto& actors = handler.watched.stored;
  if (!actors.candidate.is_null())
    return {"pending", "the new program is checked against the stored data"};
  auto text_of = [](const durable::owned_report& app) {
    return app.message.starts_with(app.id) ? app.message
                                           : app.id + ": " + app.message;
  };
  for (const auto& app : handler.apps())
    if (app.is == durable::verdict::failed && actors.former.is_null())
      return {"failed", text_of(app)};
  for (const auto& app : handler.apps())
    if (app.is != durable::verdict::succeeded)
      return {"pending", text_of(app)};
  if (!handler.is_complete())
    return {"pending", "not all members vote yet"};
  if (actors.awaits_restore && !actors.loading_logs.empty())
    return {"awaits-restore", "`agora actors deploy --restore` has not ended"};
  return {actors.logs.empty() ? "pending" : "ready", ""};
}

json_value shard_view(const watched_service& watched, uint32_t shard,
                      const durable::owned_report& app) {
  const auto& sight = watched.shards[shard];
  json_array members;
  for (const auto& instance : app.instances) {
    auto number = instance.number.value_or(0);
    json_value member
      = json_object{{"instance", number},
                    {"host", instance.host},
                    {"task", instance.task},
                    {"available", instance.is_available},
                    {"role", !is_voting(sight, number) ? "absent"
                             : number == sight.leader  ? "leader"
                                                       : "follower"}};
    for (const auto& seen : sight.status["members"].items())
      if (seen["instance"].integer() == number)
        member.set("lag", seen["lag"]);
    members.push_back(std::move(member));
  }
  const auto& counters = sight.status["counters"];
  return json_object{{"app", app.id},
                     {"members", members},
                     {"types", sight.status["types"].items()},
                     {"actors", counters["actors"].members()},
                     {"waiting", counters["waiting"].integer()},
                     {"outgoing", counters["outgoing"].integer()},
                     {"deadLetters", counters["dead"].integer()},
                     {"problem", problem_of(watched, shard)}};
}

} // namespace

json_value view_of(const service_handler& handler) {
  const auto& actors = handler.watched.stored;
  auto reports = handler.apps();
  json_array shards;
  for (uint32_t shard = 0; shard < reports.size(); ++shard)
    shards.push_back(shard_view(handler.watched, shard, reports[shard]));
  auto [state, message] = state_of(handler);
  return json_object{{"id", actors.id},           {"state", state},
                     {"message", message},        {"release", actors.release},
                     {"refusal", actors.refusal}, {"wanted", actors.wanted},
                     {"program", actors.program}, {"shards", shards}};
}

durable::app_note note_of(const watched_service& watched, uint32_t shard) {
  const auto& actors = watched.stored;
  const auto& sight = watched.shards[shard];
  durable::app_note note{
    {"It is a shard of the durable actors " + actors.id + '.'},
    problem_of(watched, shard)};
  if (!actors.refusal.empty())
    note.lines.push_back("Its last release has failed: " + actors.refusal
                         + '.');
  if (actors.awaits_restore)
    note.lines.emplace_back("It serves no call until its restore has ended.");
  if (sight.status.is_null()) {
    note.lines.emplace_back("No leader answers.");
    return note;
  }
  if (actors.members() == 1 || !actors.is_secure)
    note.lines.emplace_back("Its data is on one machine, so back it up.");
  for (const auto& member : sight.status["members"].items())
    note.lines.push_back(
      "Member " + count_in(member, "instance")
      + (member["instance"].integer() == sight.leader ? " leads."
         : !member["is_connected"].is_true()
           ? " is not connected."
           : " is " + count_in(member, "lag") + " entries behind."));
  const auto& counters = sight.status["counters"];
  std::vector<std::string> types;
  for (const auto& type : sight.status["types"].items())
    types.push_back(count_in(counters["actors"], type.text()) + " of "
                    + type.text());
  note.lines.push_back("Its actors: " + join_words(types, ", ") + '.');
  note.lines.push_back("Messages and timers: " + count_in(counters, "waiting")
                       + " waiting, " + count_in(counters, "outgoing")
                       + " outgoing, " + count_in(counters, "dead") + " dead.");
  return note;
}

void add_metrics(const watched_service& watched,
                 std::vector<durable::metric>& to) {
  for (uint32_t shard = 0; shard < watched.shards.size(); ++shard) {
    const auto& status = watched.shards[shard].status;
    auto add
      = [&](const std::string& name, const char* help, const json_value& value,
            std::map<std::string, std::string> labels = {}) {
          labels["service"] = watched.stored.id;
          labels["shard"] = std::to_string(shard);
          to.push_back({"agora_actors_" + name, help, value.number(), labels});
        };
    add("voters", "Members that vote and are connected; 0 without a leader",
        voters_of(watched, shard));
    if (status.is_null())
      continue;
    const auto& counters = status["counters"];
    for (const auto& type : status["types"].items())
      add("stored", "Actors that have a state", counters["actors"][type.text()],
          {{"type", type.text()}});
    for (const auto& member : status["members"].items())
      add("lag_entries", "Committed entries that a member lacks", member["lag"],
          {{"member", count_in(member, "instance")}});
    add("waiting", "Messages and timers for its actors", counters["waiting"]);
    add("outgoing", "Messages for other shards", counters["outgoing"]);
    add("dead_letters", "Messages whose handler has failed", counters["dead"]);
    add("turns_total", "Turns under this leader", status["turns"]);
    add("worker_failures_total", "Crashes and hangs under this leader",
        status["worker_failures"]);
  }
}

} // namespace agora::actors_operator
