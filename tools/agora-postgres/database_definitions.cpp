// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "database.hpp"
#include <algorithm>
#include <cmath>

namespace postgres {

namespace {

std::string mib_text(double mib, const char* unit) {
  return to_json(std::floor(mib)) + unit;
}

/// What the app and the trial both have.
json_value container_of(const database& db, json_value env) {
  env.set("SCOPE", db.scope);
  json_value task
    = json_object{{"image", db.wanted["image"]}, {"user", "nobody"}};
  if (db.has_backup())
    env.set(
      "REPOSITORY",
      json_object{{"secret", "repositories/" + db.wanted["backup"].text()}});
  if (!db.wanted["region"].is_null())
    env.set("S3_REGION", db.wanted["region"]);
  // Parallel queries share their hash tables there.
  auto shared_mib
    = std::max(256.0, db.has_watchers() ? db.wanted["mem"].number() / 2 : 0);
  // Otherwise every process would get SIGTERM, and replication would end before
  // Patroni has handed over.
  const json_array parameters{
    json_object{{"key", "stop-signal"}, {"value", "SIGTERM"}},
    json_object{{"key", "shm-size"}, {"value", mib_text(shared_mib, "m")}}};
  json_value container
    = json_object{{"docker", json_object{{"parameters", parameters}}}};
  if (const auto& path = db.wanted["directory"]; !path.text().empty())
    container.set("volumes",
                  json_array(1, json_object{{"hostPath", path},
                                            {"containerPath", "/repository"},
                                            {"mode", "RW"}}));
  task.set("container", std::move(container));
  return task.set("env", std::move(env));
}

json_value check_of(const char* path) {
  return json_object{{"protocol", "HTTP"},  {"port", 8008},
                     {"path", path},        {"intervalSeconds", 0.5},
                     {"timeoutSeconds", 2}, {"delaySeconds", 0}};
}

/// Its clients, and those that look after it.
json_array admitted_by(const database& db) {
  auto paths = words_in(db.wanted["allow"].text());
  paths.emplace_back("/agora-postgres");
  // A copy reads the old members, and a console lies below the app's id.
  if (parent_group_of(db.id) != paths.front())
    paths.insert(paths.end(), {db.id, db.id + next_place});
  return to_json_array(paths);
}

} // namespace

json_value database::app() const {
  auto size = wanted["size"].number();
  json_value settings = json_object{
    {"shared_buffers", mib_text(wanted["mem"].number() / 4, "MB")},
    {"min_wal_size", "32MB"}};
  if (has_backup())
    settings.set("archive_mode", "on")
      .set("archive_timeout", "60")
      .set("archive_command", "pgbackrest archive-push %p");
  for (const auto& [name, value] : wanted["settings"].members())
    settings.set(name, value);
  json_value env = json_object{{"NAME", network_name(app_id())},
                               {"SETTINGS", to_json(settings)}};
  for (auto [name, kind] : {std::pair{"APP_PASSWORD", "password"},
                            {"SUPERUSER_PASSWORD", "superuser"},
                            {"REPLICATION_PASSWORD", "replication"},
                            {"STORE_PASSWORD", "store"}})
    env.set(name, json_object{{"secret", secret(kind)}});
  if (!origin.is_null())
    env.set("RESTORE_SCOPE", origin["scope"]);
  if (!origin["at"].is_null())
    env.set("RESTORE_AT", to_json(origin["at"]));
  if (origin["mayEnd"].is_true())
    env.set("RESTORE_MAY_END", "true");
  if (!wanted["extensions"].text().empty())
    env.set("EXTENSIONS", wanted["extensions"]);
  // New members for a database of 0.24 must sort as the old ones did.
  if (wanted["edition"].number() >= 3 && wanted["locale"].is_null())
    env.set("LOCALE", "C.UTF-8");
  if (restarts > 0)
    env.set("RESTARTS", to_json(restarts));
  auto definition = container_of(*this, env);
  if (!wanted["allow"].is_null())
    definition.set("allow", admitted_by(*this));
  return definition.set("id", app_id())
    .set("args", json_array{"agora-member", "run"})
    .set("numbered", true)
    .set("instances", is_stopped ? 0 : instances)
    .set("cpus", wanted["cpus"])
    .set("mem", wanted["mem"])
    .set("volumes", json_object{{"/data", mib_text(size, "MiB")}})
    .set("network", "cluster")
    .set("constraints", json_array(1, json_array{"hostname", "UNIQUE"}))
    .set("primary", check_of("/primary"))
    // Patroni restarts PostgreSQL itself, and a clone may take hours.
    .set("healthChecks", json_array(1, check_of("/health")
                                         .set("intervalSeconds", 2)
                                         .set("maxConsecutiveFailures", 0)))
    // A new replica must have become synchronous before the next member stops.
    .set("minReadySeconds", 8)
    .set("taskKillGracePeriodSeconds", 120);
}

json_value database::trial_job() const {
  // Its files in the repository belong to the members' role, which outside of a
  // tenant is not that of jobs.
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets a variable.
  const auto* tenant = std::getenv("MARATHON_APP_TENANT");
  // Each other value of BACKUP makes it run once more.
  return container_of(*this, json_object{{"BACKUP", time_text(trial_of)}})
    .set("id", trial_id())
    .set("args", json_array{"agora-member", "try"})
    .set("role", tenant != nullptr && *tenant != '\0' ? tenant : "services")
    .set("once", true)
    .set("cpus", 0.1)
    .set("mem", 512)
    .set("disk", wanted["size"]);
}

json_value database::patroni_config(bool limits_candidates) const {
  // WAL must not fill the volume. Patroni drops an absent member's slot, so a
  // reboot needs some that is kept without one. These change without a restart.
  auto eighth = wanted["size"].number() / 8;
  json_value parameters = json_object{
    {"max_wal_size", mib_text(std::min(eighth, 4096.0), "MB")},
    {"max_slot_wal_keep_size", mib_text(2 * eighth, "MB")},
    // Commits wait this long for a replica that only the primary has lost.
    {"wal_sender_timeout", "15s"},
    {"wal_keep_size", mib_text(eighth, "MB")}};
  for (const auto* name : shared_settings)
    if (const auto& value = wanted["settings"][name]; !value.is_null())
      parameters.set(name, value);
  return json_object{
    // A primary gives up before its lock expires: loop + 2 * retry <= ttl.
    {"ttl", lock_seconds},
    {"loop_wait", 2},
    {"retry_timeout", 7},
    // Without the store, a primary goes on while it reaches all members.
    {"failsafe_mode", true},
    {"synchronous_mode", is_synchronous()},
    {"synchronous_mode_strict", is_strict},
    // Patroni counts WAL that nobody has committed, so in a bulk load every
    // replica would lag too much. But where any member may take over, only this
    // keeps one that is far behind from doing so.
    {"maximum_lag_on_failover",
     is_synchronous() && limits_candidates ? 1e15 : 1024.0 * 1024},
    {"primary_start_timeout", 30},
    {"max_timelines_history", 20},
    {"postgresql",
     json_object{{"use_pg_rewind", true},
                 // The archive could supply the WAL that a rewind lacks, but
                 // then each promotion would wait for the repository.
                 {"remove_data_directory_on_rewind_failure", true},
                 {"parameters", parameters}}}};
}

} // namespace postgres
