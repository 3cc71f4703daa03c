// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "arguments.hpp"

#include <algorithm>
#include <ctime>
#include <regex>

namespace postgres {

const char* const usage
  = R"(Keeps PostgreSQL databases that survive the loss of a machine.

Usage: agora-postgres COMMAND [ID] [FLAGS]

  create ID     makes a database; the first one also starts the operator
  update ID     changes what its flags name, and keeps the rest
  list          shows all databases
  show ID       shows its members, their lag and its backups
  psql ID       runs psql on its primary, as app; psql's flags follow --
  dump ID       prints what pg_dump does; its flags follow --
  import ID [FILE]  replaces its data by a dump of pg_dump
  backup ID     makes a backup now
  backups ID    lists its backups, and the times that a restore reaches
  restore ID    returns its data to an earlier time, or copies it --as ID2
  upgrade ID    copies its data into the major version --to N
  cancel ID     ends a restore, an import or an upgrade; the old data stays
  switchover ID makes a replica the primary
  rotate ID     gives app a new password, and restarts all that use it
  delete ID     stops it; its archive stays, and its volumes until they are purged
  undelete ID   starts it again on those volumes
  serve         is the operator itself; see `serve --help`

Flags of create, update, upgrade and restore --as:
  --instances N          members, each on another machine (3)
  --size SIZE            of each member's volume; it can only grow (10GiB)
  --mem SIZE, --cpus N   of each member (1GiB, 0.5)
  --backup REPOSITORY    archives to one of `agora repository list`, for good
  --keep-days N          how far back a restore reaches at least (14)
  --set NAME=VALUE       a setting of PostgreSQL; --unset NAME removes it
  --extensions A,B       all that it has, such as vector,postgis,pg_trgm
  --allow PATH,PATH      who may connect, as in an app's `allow` (its group)
  --replication MODE     synchronous, or asynchronous, which can lose commits
  --replace-after TIME   until a dead member is replaced, as 90s, 10m or 2h (10m)
  --rebuild              builds the image anew, with Debian's newest fixes
  --base-image IMAGE     builds it on this one (debian:trixie-slim)
  --replace              reuses the id of a deleted database, and forgets that one
  --no-wait              returns before the database is ready
Flags of restore:
  --at TIME              '10m ago', '14:03:20', 'yesterday 03:00' or
                         '2027-01-04 14:03:20'; local, or with Z
  --lost                 takes what is archived of a database without a primary
  --undo                 takes the last restore, import, upgrade or undo back
  --as ID2               makes a second database, with the source's defaults
Flags of import:
  --replace              also if the database has tables
Other flags:
  --tenant PATH, --json
  --yes                  does not ask before it deletes or restores, as in a script

It runs `agora`, and so uses your login, or variables such as AGORA_TOKEN_FILE.
)";

namespace {

status bad_flag(const std::string& text) {
  return fail(errc::invalid_config, text);
}

/// @param units By their lower-case names.
result<double> amount_of(const std::string& flag, const std::string& text,
                         const std::map<std::string, double>& units) {
  char* end = nullptr;
  auto number = std::strtod(text.c_str(), &end);
  std::string unit = end;
  for (auto& letter : unit)
    letter = static_cast<char>(std::tolower(letter));
  if (end == text.c_str() || !units.contains(unit)
      || !(number >= 0 && number < 1e12))
    return bad_flag(flag + ": cannot read '" + text + "'; see --help");
  return number * units.at(unit);
}

std::map<std::string, double> time_units() {
  return {{"s", 1}, {"m", 60}, {"h", 3600}, {"d", 86'400}};
}

result<double> time_of(const std::string& text, moment now) {
  static const std::regex relative{R"((\d{1,9}[smhd])(?: ago)?)"};
  static const std::regex form{
    R"((?:(\d{4})-(\d\d)-(\d\d)[ T]|yesterday )?([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d(?:\.\d+)?))? ?(Z|UTC)?)"};
  std::smatch part;
  if (text.size() < 100 && std::regex_match(text, part, relative))
    return now - *amount_of("--at", part[1], time_units());
  if (text.size() >= 100 || !std::regex_match(text, part, form))
    return bad_flag("--at: write '10m ago', 14:03:20, 'yesterday 03:00' or "
                    "'2027-01-04 14:03:20', with Z for UTC");
  auto seconds = static_cast<time_t>(now);
  auto is_utc = part[7].matched;
  std::tm time{};
  (is_utc ? ::gmtime_r : ::localtime_r)(&seconds, &time);
  if (part[1].matched) {
    time.tm_year = std::stoi(part[1]) - 1900;
    time.tm_mon = std::stoi(part[2]) - 1;
    time.tm_mday = std::stoi(part[3]);
  }
  if (text.starts_with("yesterday"))
    --time.tm_mday;
  time.tm_hour = std::stoi(part[4]);
  time.tm_min = std::stoi(part[5]);
  time.tm_sec = 0;
  time.tm_isdst = -1;
  return static_cast<double>((is_utc ? ::timegm : std::mktime)(&time))
         + (part[6].matched ? std::stod(part[6]) : 0);
}

status read_option(const std::string& flag, const std::string& value,
                   moment now, arguments& into) {
  const std::map<std::string, double> plain{{"", 1}};
  const std::map<std::string, double> sizes{
    {"", 1},       {"m", 1},       {"mib", 1},      {"g", 1024},
    {"gib", 1024}, {"t", 1 << 20}, {"tib", 1 << 20}};
  auto put = [&](const std::string& key, const result<double>& number) {
    into.body.set(key, number ? *number : 0);
    return number ? status{} : number.error();
  };
  json_value settings = into.body["settings"].members();
  auto equals = value.find('=');
  if (flag == "--instances" || flag == "--cpus")
    return put(flag.substr(2), amount_of(flag, value, plain));
  if (flag == "--size" || flag == "--mem")
    return put(flag.substr(2), amount_of(flag, value, sizes));
  if (flag == "--keep-days")
    return put("keepDays", amount_of(flag, value, plain));
  if (flag == "--replace-after")
    return put("replaceAfterSeconds", amount_of(flag, value, time_units()));
  if (flag == "--at")
    return put("at", time_of(value, now));
  if (flag == "--to") {
    auto version = amount_of(flag, value, plain);
    into.version = version ? *version : 0;
    return version ? status{} : version.error();
  }
  if (flag == "--backup" || flag == "--replication" || flag == "--as")
    into.body.set(flag.substr(2), value);
  else if (flag == "--extensions" || flag == "--allow")
    into.body.set(flag.substr(2),
                  std::regex_replace(value, std::regex{","}, " "));
  else if (flag == "--set" && equals != std::string::npos)
    into.body.set("settings", settings.set(value.substr(0, equals),
                                           value.substr(equals + 1)));
  else if (flag == "--unset")
    into.body.set("settings", settings.set(value, {}));
  else if (flag == "--tenant" || flag == "--base-image")
    (flag == "--tenant" ? into.tenant : into.base_image) = value;
  else
    return bad_flag(flag == "--set"
                      ? "--set: write NAME=VALUE"
                      : "there is no flag " + flag + "; see --help");
  return {};
}

bool is_among(const std::string& verb, const char* verbs) {
  return std::ranges::count(words_in(verbs), verb) > 0;
}

bool has_foreign_flag(const arguments& given) {
  const auto& verb = given.verb;
  auto keys = given.body;
  auto is_copy = !keys.take("as").is_null();
  auto has_time = !keys.take("at").is_null();
  has_time = !keys.take("lost").is_null() || has_time;
  auto takes_keys = is_among(verb, "create update upgrade") || is_copy;
  return (!takes_keys
          && (!keys.members().empty() || given.rebuilds
              || !given.base_image.empty()))
         || (verb != "restore" && (is_copy || has_time || given.undoes))
         || (given.undoes && (is_copy || has_time))
         || (verb != "upgrade" && given.version != 0)
         || (!is_among(verb, "psql dump") && !given.passed_on.empty());
}

status check_verb(const arguments& given) {
  const auto& verb = given.verb;
  if (!is_among(verb,
                "create update list show psql dump import backup backups "
                "restore upgrade cancel switchover rotate delete undelete"))
    return bad_flag("there is no command '" + verb + "'; see --help");
  if ((verb == "list") != given.id.empty())
    return bad_flag(
      verb
      + (given.id.empty() ? " needs an id, such as /shop/db" : " takes no id"));
  if (has_foreign_flag(given))
    return bad_flag("a flag does not apply to " + verb + "; see --help");
  if (verb == "restore" && given.body.members().empty() && !given.undoes)
    return bad_flag("restore needs --at, --lost, --undo or --as");
  if (verb == "upgrade" && given.version == 0)
    return bad_flag("upgrade needs the new major version, as in --to "
                    + std::to_string(default_version));
  return verb == "list" ? status{} : check_id(given.id);
}

} // namespace

result<arguments> read_arguments(std::vector<std::string> words, moment now) {
  arguments given;
  auto is_detached = false;
  auto is_lost = false;
  const std::map<std::string, bool*> switches{
    {"--help", &given.wants_help},  {"-h", &given.wants_help},
    {"--json", &given.wants_json},  {"--no-wait", &is_detached},
    {"--rebuild", &given.rebuilds}, {"--replace", &given.replaces},
    {"--yes", &given.is_sure},      {"--lost", &is_lost},
    {"--undo", &given.undoes}};
  if (auto end = std::ranges::find(words, "--"); end != words.end()) {
    given.passed_on.assign(end + 1, words.end());
    words.erase(end, words.end());
  }
  for (size_t i = 0; i < words.size(); ++i) {
    const auto& word = words[i];
    auto equals = word.find('=');
    status bad;
    if (switches.contains(word))
      *switches.at(word) = true;
    else if (word.starts_with('-') && equals != std::string::npos)
      bad = read_option(word.substr(0, equals), word.substr(equals + 1), now,
                        given);
    else if (word.starts_with('-') && word != "-")
      bad = read_option(word, ++i < words.size() ? words[i] : "", now, given);
    else if (given.verb.empty())
      given.verb = word;
    else if (given.id.empty())
      given.id = (word.starts_with('/') ? "" : "/") + word;
    else if (given.verb == "import" && given.file.empty())
      given.file = word;
    else
      bad = bad_flag("'" + word + "' is one word too many");
    if (bad)
      return bad;
  }
  given.waits = !is_detached;
  if (is_lost)
    given.body.set("lost", true);
  given.wants_help = given.wants_help || words.empty();
  if (const auto& copy = given.body["as"];
      !copy.is_null() && !copy.text().starts_with('/'))
    given.body.set("as", "/" + copy.text());
  if (auto bad = given.wants_help ? status{} : check_verb(given))
    return bad;
  return given;
}

} // namespace postgres
