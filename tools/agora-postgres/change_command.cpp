// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "change_command.hpp"

#include "client_commands.hpp"
#include <map>
#include <set>

namespace postgres {

namespace {

bool can_hold(const json_value& agent, const json_value& wanted) {
  std::map<std::string, double> total;
  for (const auto& one : agent["resources"].items())
    total[one["name"].text()] += one["scalar"]["value"].number();
  return total["mem"] >= wanted["mem"].number()
         && total["cpus"] >= wanted["cpus"].number();
}

/// The members of a database never share a machine. One that has grown too
/// large for all machines would be stopped, and never start again.
status check_machines(const admin_tool& agora, const json_value& wanted) {
  auto listed = agora.read({"agents"});
  if (!listed)
    return listed.error();
  std::set<std::string> hosts;
  std::set<std::string> large;
  for (const auto& one : (*listed)["agents"].items()) {
    hosts.insert(one["info"]["hostname"].text());
    if (can_hold(one["info"], wanted))
      large.insert(one["info"]["hostname"].text());
  }
  if (static_cast<double>(large.size()) >= wanted["instances"].number())
    return {};
  auto count = std::to_string(large.size());
  return fail(errc::conflict,
              to_json(wanted["instances"])
                + " instances need as many machines, and the cluster has "
                + count
                + (large == hosts ? "; give --instances " + count
                                  : " with that much --mem and --cpus"));
}

/// Finds mistakes in flags, before they cost a build.
/// @returns the keys that the database would have.
result<json_value> check_flags(const admin_tool& agora, const arguments& given,
                               const json_value& before) {
  auto trial = given.body;
  auto id = given.verb == "restore" ? trial.take("as").text() : given.id;
  trial.take("at");
  if (given.verb == "restore")
    trial.take("lost");
  if (given.verb == "create")
    trial.set("image", "unbuilt").set("version", default_version);
  auto upgrades = given.verb == "upgrade";
  if (upgrades && given.version != default_version && given.base_image.empty())
    return fail(errc::conflict,
                "--to: Debian's packages have PostgreSQL "
                  + std::to_string(default_version)
                  + "; for another version, give a --base-image that has it");
  if (upgrades)
    trial.set("version", given.version);
  auto wanted = patched(before, trial, upgrades);
  if (!wanted)
    return wanted.error();
  for (const auto& [name, value] : trial["settings"].members())
    if (value.is_null() && before["settings"][name].is_null())
      return fail(errc::conflict, "--unset: " + name + " is not set");
  auto is_new = given.verb != "update" && !upgrades;
  if (auto bad = is_new ? check_new_id(id) : status{})
    return bad;
  if (is_new && agora.run({"app", "show", id}, true))
    return fail(errc::conflict, id + " exists already");
  auto resizes = !trial["instances"].is_null() || !trial["mem"].is_null()
                 || !trial["cpus"].is_null();
  if (given.verb != "update" || resizes)
    if (auto refusal = check_machines(agora, *wanted))
      return refusal;
  return wanted;
}

/// Those of all its databases. It takes only psql, which every image has.
result<json_array> installed_extensions(const admin_tool& agora,
                                        const json_value& db) {
  constexpr const char* script = R"(
    export PGHOST=/tmp PGUSER=postgres PGOPTIONS='-c search_path=pg_catalog'
    names=$("$0" -XAtc 'select datname from pg_database
                        where datallowconn and datconnlimit <> -2') || exit
    printf '%s\n' "$names" | while IFS= read -r name; do
      PGDATABASE=$name "$0" -XAtc 'select extname from pg_extension' || exit
    done)";
  auto task = primary_task(db);
  // A new image may be just what a database without a primary needs.
  if (!task)
    return json_array{};
  auto listed = agora.run({"exec", *task, "--", "sh", "-c", script,
                           programs_of(db["wanted"]) + "psql"});
  if (!listed)
    return fail(errc::conflict,
                "the primary does not say which extensions a new image needs; "
                "nothing was changed");
  auto names = words_in(*listed);
  return to_json_array(std::set(names.begin(), names.end()));
}

/// Release 0.24 has not stored the base, and its default had PostgreSQL 15.
std::string base_of(const arguments& given, const json_value& before) {
  return !given.base_image.empty()          ? given.base_image
         : given.verb == "upgrade"          ? "debian:trixie-slim"
         : !before["base"].is_null()        ? before["base"].text()
         : before["version"].number() == 15 ? "debian:bookworm-slim"
                                            : "debian:trixie-slim";
}

/// Only PostgreSQL can judge a setting, and only a task can read a repository's
/// secret. So a container of the image checks a change before it is made.
/// @param questions For image/change_check.py.
result<json_value> check_in_container(const admin_tool& agora,
                                      const json_value& wanted,
                                      const json_value& questions) {
  std::vector<std::string> words{"run", "--user=nobody", "--mem=256",
                                 "--image=" + wanted["image"].text(),
                                 "--env=CHANGE=" + to_json(questions)};
  if (const auto& name = wanted["backup"].text(); !name.empty())
    words.push_back("--secret=REPOSITORY=repositories/" + name);
  words.insert(words.end(),
               {"--", "agora-member", "check", to_json(wanted["settings"])});
  auto output = agora.run(std::move(words));
  auto facts = output ? parse_json(*output) : output.error();
  return facts ? facts
               : fail(errc::conflict, "the image, a setting, an extension or "
                                      "the repository is refused; nothing was "
                                      "changed");
}

/// The flags, with what only the image knows.
/// @param db Null for a new one; the source of a restore.
result<json_value> checked_body(const admin_tool& agora, const arguments& given,
                                const json_value& db, json_value wanted) {
  const auto& before = db["wanted"];
  auto body = given.body;
  auto upgrades = given.verb == "upgrade";
  auto builds = db.is_null() || upgrades || given.rebuilds
                || !given.base_image.empty()
                || wanted["extensions"].text() != before["extensions"].text();
  json_value questions
    = json_object{{"isNew", db.is_null()},
                  {"locale", before["locale"]},
                  {"mem", wanted["mem"]},
                  // An outage of the repository must not hold up other changes.
                  {"triesRepository", builds || !body["backup"].is_null()}};
  // A lost source cannot be asked, and a restore leaves its source alone.
  if (builds && (given.verb == "update" || upgrades)) {
    auto installed = installed_extensions(agora, db);
    if (!installed)
      return installed.error();
    questions.set("installed", *installed);
  }
  if (builds) {
    auto base = base_of(given, before);
    const auto& extensions = wanted["extensions"].text();
    auto image = agora.build_image(base, extensions, given.rebuilds);
    if (!image)
      return image.error();
    body.set("image", *image).set("base", base);
    questions.set("extensions", to_json_array(words_in(extensions)));
    wanted.set("image", *image);
  }
  auto facts = check_in_container(agora, wanted, questions);
  if (!facts)
    return facts;
  if (upgrades && (*facts)["version"].number() != given.version)
    return fail(errc::conflict, "the new image has PostgreSQL "
                                  + to_json((*facts)["version"])
                                  + "; nothing was changed");
  for (const auto& [key, value] : facts->members())
    body.set(key, value);
  return body;
}

/// An operator of 0.24 would refuse the new keys, and only after the build.
status check_operator(const admin_tool& agora) {
  auto known = agora.call("GET", "/databases", {}, true);
  return known && (*known)["edition"].number() < current_edition
           ? fail(errc::conflict,
                  "the operator is of an older release; run `agora framework "
                  "restart agora-postgres --wait`, which stops no database")
           : status{};
}

} // namespace

result<json_value> change(const admin_tool& agora, const arguments& given) {
  if (auto refusal = check_operator(agora))
    return refusal;
  auto is_new = given.verb == "create";
  auto db = is_new ? json_value{} : agora.call("GET", "/databases" + given.id);
  auto wanted = db ? check_flags(agora, given, (*db)["wanted"]) : db;
  auto body = wanted ? checked_body(agora, given, *db, *wanted) : wanted;
  if (auto failed = body ? agora.start_operator() : body.error())
    return failed;
  auto path = given.id + (given.replaces ? "?replace=true" : "");
  return given.verb == "restore" || given.verb == "upgrade"
           ? agora.call("POST", "/" + given.verb + path, *body)
           : agora.call(is_new ? "PUT" : "PATCH", "/databases" + path, *body);
}

} // namespace postgres
