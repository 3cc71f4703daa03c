// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "database.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <ctime>
#include <iterator>
#include <regex>
#include <sstream>

namespace postgres {

namespace {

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
    {"allow", "[!-~]+( [!-~]+){0,49}"},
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

status check_change(const json_value& before, const json_value& after,
                    bool upgrades) {
  if (after["image"].is_null() || after["version"].is_null())
    return bad_request("a database needs an image, and its major version");
  if (before.is_null())
    return {};
  auto rise = after["version"].number() - before["version"].number();
  if (upgrades && rise <= 0)
    return bad_request("it has PostgreSQL " + to_json(before["version"])
                       + ", and an upgrade needs a later version");
  if (!upgrades && rise != 0)
    return bad_request(
      "PostgreSQL " + to_json(after["version"]) + " cannot open the data of "
      + to_json(before["version"])
      + (rise > 0 ? "; `agora-postgres upgrade` copies it" : ""));
  if (after["size"].number() < before["size"].number())
    return bad_request("a volume cannot shrink");
  if (!before["backup"].text().empty()
      && before["backup"].text() != after["backup"].text())
    return bad_request(
      "a database keeps its repository, which has its history");
  return {};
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
  return id.size() <= 100
             && has_form(id, "(/[a-z0-9]([a-z0-9-]{0,55}[a-z0-9])?)+")
           ? status{}
           : bad_request("an id is a path such as /shop/db, of lower-case "
                         "letters, digits and '-'");
}

status check_new_id(const std::string& id) {
  for (const std::string end : {"-trial", next_place, undo_place})
    if (id.ends_with(end))
      return bad_request("a database needs the id that ends in " + end
                         + " for itself");
  return check_id(id);
}

std::string network_name(const std::string& id) {
  auto slash = id.rfind('/');
  return id.substr(slash + 1)
         + (slash == 0 ? "" : "." + network_name(id.substr(0, slash)));
}

std::string parent_group_of(const std::string& id) {
  return id.substr(0, std::max<size_t>(id.rfind('/'), 1));
}

std::vector<std::string> words_in(const std::string& text) {
  std::istringstream stream{text};
  return {std::istream_iterator<std::string>{stream}, {}};
}

result<json_value> patched(const json_value& before, const json_value& change,
                           bool upgrades) {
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
  if (auto bad = check_change(before, after, upgrades))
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
                             {"stale", to_json_array(stale)},
                             {"place", place},
                             {"movesFrom", moves_from},
                             {"stopped", is_stopped},
                             {"frozen", is_frozen},
                             {"awaitsLock", awaits_lock},
                             {"servesSince", serves_since},
                             {"earlier", earlier},
                             {"hidesSecrets", hides_secrets},
                             {"ofProject", is_of_project},
                             {"awaitsReady", awaits_ready},
                             {"replaceable", is_replaceable},
                             {"restarts", restarts},
                             {"firstScope", first_scope},
                             {"newSecrets", has_new_secrets}});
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
    std::move(stale),
    stored["place"].text(),
    stored["movesFrom"].text(),
    stored["stopped"].is_true(),
    stored["frozen"].is_true(),
    stored["awaitsLock"].is_true(),
    stored["servesSince"].number(),
    stored["earlier"].items(),
    stored["hidesSecrets"].is_true(),
    stored["ofProject"].is_true(),
    stored["awaitsReady"].is_true(),
    stored["replaceable"].is_true(),
    stored["restarts"].number(),
    stored["firstScope"].text(),
    stored["newSecrets"].is_true()};
}

namespace {

std::string secret_name(const database& db, const std::string& kind,
                        bool is_hidden) {
  // The operator can check only a secret that it has generated itself.
  const auto& first = db.first_scope.empty() ? db.scope : db.first_scope;
  return (is_hidden ? "_postgres" + db.id : db.id.substr(1)) + "/" + kind
         + (kind == "store" ? first.substr(first.rfind('-')) : "");
}

} // namespace

std::string database::secret(const std::string& kind) const {
  // The watchers give a rebuilt database of 0.24 its new superuser's password.
  // Its replicas keep theirs, or they could not stream during the restarts.
  // That one reads only the database's own data.
  auto is_hidden = hides_secrets || (has_watchers() && kind != "replication");
  return secret_name(*this, kind, is_hidden && kind != "password");
}

status check_stays_rebuilt(const database& before, const json_value& wanted) {
  if (!before.has_new_secrets || before.hides_secrets
      || database{.id = before.id, .wanted = wanted}.has_watchers())
    return {};
  return fail(errc::conflict,
              before.id
                + " cannot return to an image of release 0.24; for its data of "
                  "that time, use `agora-postgres restore --as`");
}

std::vector<std::string> database::store_secrets() const {
  std::vector names{secret_name(*this, "store", true)};
  if (!hides_secrets && !has_new_secrets)
    names.push_back(secret_name(*this, "store", false));
  return names;
}

} // namespace postgres
