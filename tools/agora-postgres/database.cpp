// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "database.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <ctime>
#include <regex>

namespace postgres {

namespace {

/// Patroni takes these only from its store, because all members must agree.
constexpr std::array shared_settings{
  "max_connections", "max_locks_per_transaction", "max_prepared_transactions",
  "max_worker_processes"};

bool has_form(const std::string& text, const char* pattern) {
  return text.size() <= 1000 && std::regex_match(text, std::regex{pattern});
}

status bad_request(const std::string& text) {
  return fail(errc::invalid_argument, text);
}

status check_setting(const std::string& name, const json_value& value) {
  if (!has_form(name, "[a-z_][a-z0-9_.]*") || !value.is<std::string>()
      || !has_form(value.text(), "[ -~]*"))
    return bad_request("a setting has a lower-case name and a line of text");
  if (has_form(name, "archive_(mode|command|library)|restore_command|fsync|"
                     "full_page_writes|hot_standby|listen_addresses|port|"
                     "(recovery|primary|synchronous|unix_socket|include).*|"
                     "wal_(level|log_hints|keep_size)|max_wal_senders|"
                     "max_replication_slots|track_commit_timestamp|"
                     "ssl(_cert_file|_key_file|_max_protocol_version)?|"
                     "cluster_name|data_directory|(config|hba|ident)_file"))
    return bad_request("replication and backups depend on the setting " + name);
  // Patroni would ignore it, or use it at the primary's next start.
  if (std::ranges::count(shared_settings, name) > 0
      && (!has_form(value.text(), "[0-9]{1,4}")
          || std::stoi(value.text()) < (name == "max_connections" ? 25
                                        : name == "max_locks_per_transaction"
                                          ? 32
                                        : name == "max_worker_processes" ? 2
                                                                         : 0)))
    return bad_request(name + " is too small, or above 9999");
  return {};
}

status check_key(const std::string& key, const json_value& value) {
  static const std::map<std::string, std::pair<double, double>> ranges{
    {"instances", {1, 9}},
    {"cpus", {0.1, 1000}},
    {"mem", {256, 1e8}},
    {"size", {256, 1e9}},
    {"keepDays", {1, 3650}},
    {"version", {13, 99}},
    {"edition", {1, current_edition}},
    {"replaceAfterSeconds", {10, 1e8}}};
  static const std::map<std::string, const char*> forms{
    {"image", "[!-~]+"},
    {"base", "[!-#%-~]+"},
    {"extensions", "([a-z][a-z0-9_-]*( [a-z][a-z0-9_-]*)*)?"},
    {"locale", "en_US[.]utf8"},
    {"region", "[A-Za-z0-9_-]+"},
    {"backup", "[A-Za-z0-9_.-]*"},
    {"directory", "(/[ -~]+)?"},
    {"replication", "synchronous|asynchronous"}};
  if (auto range = ranges.find(key); range != ranges.end()) {
    auto [least, most] = range->second;
    auto number = value.number();
    return number >= least && number <= most
               && (key == "cpus" || number == std::floor(number))
             ? status{}
             : bad_request(key + " must be a number from " + to_json(least)
                           + " to " + to_json(most)
                           + (key == "mem" || key == "size" ? " (MiB)" : ""));
  }
  if (!forms.contains(key))
    return bad_request("there is no key " + to_json(key));
  return value.is<std::string>() && has_form(value.text(), forms.at(key))
           ? status{}
           : bad_request(key + " must match " + forms.at(key));
}

status check_change(const json_value& before, const json_value& after) {
  if (after["image"].is_null() || after["version"].is_null())
    return bad_request("a database needs an image, and its major version");
  if (before.is_null())
    return {};
  if (before["version"].number() != after["version"].number())
    return bad_request(
      "PostgreSQL " + to_json(after["version"]) + " cannot open the data of "
      + to_json(before["version"])
      + ". Create a new database, and copy the data with `agora-postgres dump` "
        "and `agora-postgres psql`");
  if (after["size"].number() < before["size"].number())
    return bad_request("a volume cannot shrink");
  if (!before["backup"].text().empty()
      && before["backup"].text() != after["backup"].text())
    return bad_request(
      "a database keeps its repository, which has its history");
  return {};
}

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

/// "db.shop" for /shop/db.
std::string network_name(const std::string& id) {
  auto slash = id.rfind('/');
  return id.substr(slash + 1)
         + (slash == 0 ? "" : "." + network_name(id.substr(0, slash)));
}

json_value check_of(const char* path) {
  return json_object{{"protocol", "HTTP"},  {"port", 8008},
                     {"path", path},        {"intervalSeconds", 0.5},
                     {"timeoutSeconds", 2}, {"delaySeconds", 0}};
}

} // namespace

std::string time_text(moment when) {
  auto seconds = static_cast<time_t>(when);
  std::tm parts{};
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%F %T UTC",
                                     ::gmtime_r(&seconds, &parts))};
}

status check_id(const std::string& id) {
  if (id.ends_with("-trial"))
    return bad_request("an id that ends in -trial is that of a trial restore");
  return id.size() <= 100
             && has_form(id, "(/[a-z0-9]([a-z0-9-]{0,55}[a-z0-9])?)+")
           ? status{}
           : bad_request("an id is a path such as /shop/db, of lower-case "
                         "letters, digits and '-'");
}

result<json_value> patched(const json_value& before, const json_value& change) {
  constexpr size_t settings_limit = 50;
  if (!change.is<json_object>())
    return bad_request("the body must be a JSON object");
  auto after = !before.is_null() ? before
                                 : json_object{{"instances", 3},
                                               {"cpus", 0.5},
                                               {"mem", 1024},
                                               {"size", 10240},
                                               {"replication", "synchronous"},
                                               {"replaceAfterSeconds", 600},
                                               {"keepDays", 14},
                                               {"settings", json_object{}}};
  auto settings = after["settings"];
  // These describe the image, and a client of 0.24 does not know them.
  if (!change["image"].is_null()
      && change["image"].text() != after["image"].text()) {
    after.take("edition");
    after.take("base");
  }
  for (const auto& [key, value] : change.members())
    if (key == "settings" && value.is<json_object>())
      continue;
    else if (auto bad = check_key(key, value))
      return bad;
    else
      after.set(key, value);
  for (const auto& [name, value] : change["settings"].members())
    if (value.is_null())
      settings.take(name);
    else if (auto bad = check_setting(name, value))
      return bad;
    else
      settings.set(name, value);
  if (settings.members().size() > settings_limit)
    return bad_request("a database has up to 50 settings");
  if (auto bad = check_change(before, after))
    return bad;
  return after.set("settings", settings);
}

std::string database::encode() const {
  return to_json(json_object{{"id", id},
                             {"scope", scope},
                             {"wanted", wanted},
                             {"instances", instances},
                             {"strict", is_strict},
                             {"deleted", is_deleted},
                             {"begun", has_begun},
                             {"origin", origin},
                             {"awaitsSource", awaits_source},
                             {"archive", archive},
                             {"savedTimeline", saved_timeline},
                             {"trialOf", trial_of},
                             {"triedAt", tried_at},
                             {"generation", static_cast<double>(generation)},
                             {"awaitsElection", awaits_election},
                             {"backupAskedAt", backup_asked_at},
                             {"stale", to_json_array(stale)}});
}

result<database> database::decode(const std::string& text) {
  auto parsed = parse_json(text);
  if (!parsed)
    return parsed.error();
  const auto& stored = *parsed;
  std::set<std::string> stale;
  for (const auto& member : stored["stale"].items())
    stale.insert(member.text());
  return database{
    stored["id"].text(),
    stored["scope"].text(),
    stored["wanted"],
    static_cast<uint32_t>(stored["instances"].number()),
    stored["strict"].is_true(),
    stored["deleted"].is_true(),
    stored["begun"].is_true(),
    stored["origin"],
    stored["awaitsSource"].is_true(),
    stored["archive"],
    stored["savedTimeline"].number(),
    stored["trialOf"].number(),
    stored["triedAt"].number(),
    std::max<uint64_t>(std::llround(stored["generation"].number()), 1),
    stored["awaitsElection"].is_true(),
    stored["backupAskedAt"].number(),
    std::move(stale)};
}

std::string database::secret(const std::string& kind) const {
  // The operator can check only a secret that it has generated itself.
  return id.substr(1) + "/" + kind
         + (kind == "store" ? scope.substr(scope.rfind('-')) : "");
}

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
  json_value env
    = json_object{{"NAME", network_name(id)}, {"SETTINGS", to_json(settings)}};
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
  return container_of(*this, env)
    .set("id", id)
    .set("args", json_array{"agora-member", "run"})
    .set("numbered", true)
    .set("instances", instances)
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
