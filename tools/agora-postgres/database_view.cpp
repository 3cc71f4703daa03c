// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "database_handler.hpp"
#include <algorithm>
#include <array>

namespace postgres {

namespace {

/// With a health check, a verdict stays pending through crashes.
bool has_failed(const owned_report& app) {
  return app.is == verdict::failed
         || (app.is == verdict::pending && app.health == "crashing");
}

std::string time_or_never(moment when) {
  return when > 0 ? time_text(when) : "none yet";
}

std::string member_line(const json_value& member) {
  return "Member " + to_json(member["number"]) + " on " + member["host"].text()
         + ": " + member["role"].text() + ", " + member["state"].text()
         + (member["lagBytes"].is_null()
              ? ""
              : ", " + to_json(member["lagBytes"]) + " bytes behind")
         + (member["needsRestart"].is_true()
              ? ", needs a restart for a setting."
              : ".");
}

/// A key in the `figures` of image/member_watcher.py, or in one of its `list`s.
struct figure {
  const char* key;
  const char* name;
  const char* help;
  const char* list = nullptr;
  const char* label = nullptr;
};

constexpr std::array figures{
  figure{"connections", "connections", "Open connections to the primary."},
  figure{"connectionsLimit", "connections_limit", "Its max_connections."},
  figure{"bytes", "size_bytes", "The size of its databases, without WAL."},
  figure{"slowStatements", "slow_statements",
         "Statements that have been running for over 1 s."},
  figure{"longestTransaction", "longest_transaction_seconds",
         "The age of the oldest open transaction."},
  figure{"bytes", "replica_lag_bytes", "WAL that a replica has not replayed.",
         "replicas", "member"},
  figure{"seconds", "replica_lag_seconds",
         "How long a replica takes to replay a commit.", "replicas", "member"},
  figure{"seconds", "statement_seconds_total",
         "The time spent on each of the ten costliest statements.",
         "statements", "queryid"},
  figure{"calls", "statement_calls_total", "How often those have run.",
         "statements", "queryid"}};

} // namespace

std::string database_handler::write_problem() const {
  auto facts = watched();
  if (db.awaits_election && db.awaits_lock)
    return "it elects a primary once all members run; if one is lost, lower "
           "its --instances";
  if (db.awaits_election)
    return "the cluster was restored, so it elects a primary only once all "
           "members run; if one is lost, lower its --instances, and if all "
           "are, use `agora-postgres restore --lost`. If all run, a former "
           "primary may be ahead on an older timeline: drain its machine, and "
           "lower --instances";
  if (!facts["diskFault"].text().empty())
    return "its primary cannot write to its disk: " + facts["diskFault"].text();
  if (!primary() || !sees_primary())
    return "it has no primary that answers";
  if (db.is_strict && streaming_count() == 0)
    return "it takes no writes, because no replica can confirm them";
  if (db.has_watchers() && !facts["commits"].is_true())
    return facts["failure"].text().empty()
             ? "its primary has not committed a test write yet"
             : "its primary fails a test: " + facts["failure"].text();
  return {};
}

std::string database_handler::archive_problem() const {
  constexpr double backup_seconds = 2 * 86'400;
  constexpr double delay_seconds = 120;
  auto trial = cluster_.find_owned(db.trial_id());
  if (!backup_failure_.empty())
    return "its last backup has failed: " + backup_failure_;
  if (auto last = db.archive["lastBackup"].number();
      last > 0 && now_of(cluster_) > last + backup_seconds)
    return "it has had no backup for two days";
  if (!report_failure_.empty() || db.archive["isFailing"].is_true())
    return "its WAL is not archived, and will fill its volume: "
           + (report_failure_.empty() ? "see its logs" : report_failure_);
  if (watched()["archiveDelay"].number() > delay_seconds)
    return "its WAL has waited for over two minutes to be archived";
  // It is no trial of the members that replace these.
  if (db.place.empty() && trial && trial->is == verdict::failed)
    return "its trial restore has failed: see `agora job logs " + trial->id
           + "`";
  return {};
}

std::string database_handler::problem() const {
  if (has_failed(app()))
    return app().message;
  // These are meant to have no primary, or nobody depends on them yet.
  if (!db.has_begun || db.is_stopped || db.is_frozen || !db.place.empty())
    return {};
  auto text = write_problem();
  return text.empty() ? archive_problem() : text;
}

json_value
database_handler::member_view(const instance_report& instance) const {
  auto name = member_of(instance);
  auto patroni = store.json_of("members/" + name);
  auto leads = name == store.value_of("leader");
  auto streams = !leads && is_streaming(name);
  auto state = streams             ? "streaming"
               : patroni.is_null() ? "down"
                                   : patroni["state"].text();
  // Its WAL may have diverged, so its position says nothing.
  if (!leads && state == "running" && sees_primary())
    state = "not streaming";
  json_value member
    = json_object{{"number", instance.number.value_or(0)},
                  {"host", instance.host},
                  {"task", instance.task},
                  {"role", leads                  ? "primary"
                           : is_synchronous(name) ? "synchronous replica"
                                                  : "replica"},
                  {"state", state},
                  {"needsRestart", patroni["pending_restart"].is_true()}};
  if (streams && !patroni["xlog_location"].is_null())
    member.set("lagBytes",
               std::max(0.0, store.json_of("status")["optime"].number()
                               - patroni["xlog_location"].number()));
  return member;
}

bool database_handler::is_ready() const {
  auto count = app().instances.size();
  auto has_successor = !store.json_of("sync")["sync_standby"].text().empty();
  return app().is == verdict::succeeded && db.has_begun
         && store.json_of("failover")["leader"].is_null()
         && write_problem().empty() && archive_problem().empty()
         && static_cast<double>(count) == db.wanted["instances"].number()
         && streaming_count() + 1 == count
         && (has_successor || count == 1 || !db.is_synchronous())
         && (!db.has_backup() || db.saved_timeline > 0);
}

json_value database_handler::view() const {
  json_array members;
  auto is_named = false;
  auto message = app().message;
  for (const auto& instance : app().instances) {
    auto name = member_of(instance);
    auto member = member_view(instance);
    auto subject = "member " + to_json(member["number"]);
    if (member["state"].text() == "start failed")
      message = subject.append(" fails to start; `agora logs ")
                  .append(db.id)
                  .append("` says why");
    else if (member["state"].text() == "not streaming" && message.empty())
      message = subject + " does not replicate";
    is_named |= instance.is_primary && name == store.value_of("leader");
    members.push_back(std::move(member));
  }
  std::ranges::sort(members, {}, [](const json_value& member) {
    return member["number"].number();
  });
  auto trouble = problem();
  if (trouble.empty() && !db.place.empty() && db.has_begun)
    trouble = write_problem().empty() ? archive_problem() : write_problem();
  return json_object{{"id", db.id},
                     {"state", db.is_deleted            ? "deleted"
                               : db.is_stopped          ? "stopped"
                               : is_named && is_ready() ? "ready"
                               : has_failed(app()) || !backup_failure_.empty()
                                 ? "failed"
                                 : "pending"},
                     {"message", db.is_deleted || db.is_stopped ? ""
                                 : trouble.empty()              ? message
                                                                : trouble},
                     {"wanted", db.wanted},
                     {"members", members},
                     {"strict", db.is_strict},
                     {"secret", db.secret("password")},
                     {"ofProject", db.is_of_project},
                     {"archive", db.archive},
                     {"backups", backups_.items()},
                     {"earlier", db.earlier},
                     {"servesSince", db.serves_since},
                     {"awaitsBackup", db.backup_asked_at > 0},
                     {"triedAt", db.tried_at},
                     {"summary", to_json_array(lines_of(members))}};
}

std::vector<std::string>
database_handler::lines_of(const json_array& members) const {
  std::vector<std::string> all;
  if (db.place == undo_place)
    return {"These are the former members of " + db.id
            + ", which `agora-postgres restore " + db.id
            + " --undo` brings back."};
  if (!replacement_line.empty())
    all.push_back(replacement_line);
  else if (db.is_stopped)
    all.emplace_back("Its project is down; `agora up` starts it again.");
  for (const auto& member : members)
    all.push_back(member_line(member));
  if (!db.has_backup())
    all.emplace_back("It has no backup.");
  else
    all.push_back(
      "Last archived WAL: " + time_or_never(db.archive["archivedAt"].number())
      + ". Last backup: " + time_or_never(db.archive["lastBackup"].number())
      + ". Last trial restore: " + time_or_never(db.tried_at) + ".");
  if (!db.has_watchers())
    all.push_back("Its image is of release 0.24: it has no TLS, its "
                  "archiving can stall, and its group's apps can read the "
                  "superuser's password. Run `agora-postgres update "
                  + db.id + " --rebuild`.");
  return all;
}

void database_handler::add_metrics(std::vector<metric>& all) const {
  auto add = [&](const char* name, const char* help, double value) -> metric& {
    return all.emplace_back(metric{std::string{"agora_postgres_"} + name,
                                   help,
                                   value,
                                   {{"database", db.id}}});
  };
  add("ready", "1 if it commits, replicates and archives.",
      view()["state"].text() == "ready" ? 1 : 0);
  add("replacing", "1 during a restore in place, an import or an upgrade.",
      replacement_line.empty() ? 0 : 1);
  add("streaming_replicas", "Replicas that receive the primary's WAL.",
      static_cast<double>(streaming_count()));
  if (db.has_backup())
    add("last_backup_timestamp_seconds", "When its last backup has ended.",
        db.archive["lastBackup"].number());
  auto facts = watched();
  if (db.has_backup() && !facts.is_null())
    add("archive_delay_seconds", "How long WAL has waited to be archived.",
        facts["archiveDelay"].number());
  const auto& measured = facts["figures"];
  for (const auto& [key, name, help, list, label] : figures)
    if (list != nullptr)
      for (const auto& row : measured[list].items())
        add(name, help, row[key].number()).labels[label] = row["name"].text();
    else if (!measured[key].is_null())
      add(name, help, measured[key].number());
}

} // namespace postgres
