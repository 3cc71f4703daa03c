// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "replace_commands.hpp"

#include "change_command.hpp"
#include "client_commands.hpp"
#include <algorithm>
#include <cmath>
#include <fcntl.h>
#include <iostream>
#include <thread>
#include <unistd.h>

namespace postgres {

namespace {

/// The data is only retained while it moves, and the other ids must be free.
status check_room_to_move(const admin_tool& agora, const arguments& given) {
  auto listed = agora.read({"agents"});
  if (!listed)
    return listed.error();
  for (const auto& agent : (*listed)["agents"].items())
    if (agent["state"].text() == "attached"
        && std::ranges::count(agent["isolation"]["features"].items(),
                              "retains-volumes", &json_value::text)
             == 0)
      return fail(errc::conflict,
                  "the agent " + agent["info"]["hostname"].text()
                    + " is of release 0.24, or has a volume-retention under "
                      "1h, so it could lose the data on its way");
  for (const auto* place : {next_place, undo_place})
    if (auto app = agora.read({"app", "show", given.id + place}, true);
        app && (*app)["app"]["labels"]["agora.owner"].is_null())
      return fail(errc::conflict, "it needs the id of the app " + given.id
                                    + place + " for its own members");
  return {};
}

/// @param step Empty to wait for its end.
/// @returns the database as it was last seen.
result<json_value> await_step(const admin_tool& agora, json_value db,
                              const std::string& step) {
  using clock = std::chrono::steady_clock;
  auto deadline = clock::now() + std::chrono::hours{24};
  auto began = db["replacement"]["beganAt"].number();
  for (std::string said; clock::now() < deadline;) {
    const auto& reached = db["replacement"]["step"].text();
    if (db["replacement"]["beganAt"].number() != began)
      return fail(errc::conflict, "another change has followed this one");
    if (reached == step || reached == "done" || reached == "failed")
      return db;
    if (db["state"].text() == "failed")
      return fail(errc::conflict, db["message"].text()
                                    + "; the operator goes on once that is "
                                      "mended");
    if (const auto& text = db["message"].text(); text != said)
      std::cerr << "agora-postgres: " << (said = text) << '\n';
    std::this_thread::sleep_for(std::chrono::milliseconds{500});
    // The operator may be moving to another machine.
    if (auto next = agora.call("GET", "/databases" + db["id"].text(), {}, true))
      db = *next;
  }
  return fail(errc::timeout, "it has not ended within a day, and goes on");
}

void report_pause(const json_value& replacement) {
  if (auto seconds = replacement["pauseSeconds"].number(); seconds > 0)
    std::cerr << "agora-postgres: writes were paused for about "
              << std::ceil(seconds) << " s\n";
}

result<json_value> await_success(const admin_tool& agora,
                                 const json_value& db) {
  auto ended = await_step(agora, db, "");
  if (!ended)
    return ended;
  const auto& replacement = (*ended)["replacement"];
  report_pause(replacement);
  if (replacement["step"].text() == "failed")
    return fail(errc::conflict, replacement["failure"].text()
                                  + "; the database has its old data");
  std::cerr << "agora-postgres: `agora-postgres restore " << db["id"].text()
            << " --undo` brings the former data back\n";
  return ended;
}

/// @returns a descriptor that stays open until the process ends.
result<int> open_dump(const arguments& given) {
  if (given.file.empty() || given.file == "-") {
    if (::isatty(STDIN_FILENO) != 0)
      return fail(errc::conflict, "name the dump's file, or pipe it in");
    return STDIN_FILENO;
  }
  auto file = ::open(given.file.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0)
    return fail(errc::io_failed,
                given.file + ": " + std::generic_category().message(errno));
  return file;
}

result<json_value> import_dump(const admin_tool& agora,
                               const arguments& given) {
  auto dump = open_dump(given);
  auto db = dump ? agora.call("GET", "/databases" + given.id) : dump.error();
  auto is_used = !db              ? db.error()
                 : given.replaces ? result<bool>{false}
                                  : has_tables(agora, given, *db);
  if (!is_used)
    return is_used.error();
  if (*is_used)
    return fail(errc::conflict, given.id
                                  + " has tables, which an import replaces; "
                                    "give --replace if that is meant");
  db = agora.call("POST", "/import" + given.id);
  db = db ? await_step(agora, *db, "loading") : db;
  if (!db || (*db)["replacement"]["step"].text() != "loading")
    return db;
  std::cerr << "agora-postgres: loading the dump\n";
  if (agora.run_on_file({"run", "--like", given.id + next_place, "--mem=256",
                         "-i", "--", "agora-member", "load"},
                        *dump)) {
    static_cast<void>(cancel_replacement(agora, given));
    return fail(errc::conflict,
                "the dump does not load; the database has its old data");
  }
  return agora.call("POST", "/loaded" + given.id,
                    json_object{{"scope", (*db)["replacement"]["newScope"]}});
}

result<json_value> begin_replacement(const admin_tool& agora,
                                     const arguments& given) {
  if (auto refusal = check_room_to_move(agora, given))
    return refusal;
  if (given.verb == "import")
    return import_dump(agora, given);
  if (given.verb == "upgrade")
    return change(agora, given);
  const auto& at = given.body["at"];
  if (auto refusal = check_confirmed(
        given, "Replace the data of " + given.id + " by "
                 + (given.undoes   ? "what it had before"
                    : at.is_null() ? "its archive"
                                   : "that of " + time_text(at.number()))
                 + "? The present data stays for --undo."))
    return refusal;
  return agora.call("POST", (given.undoes ? "/undo" : "/restore") + given.id,
                    given.body);
}

} // namespace

status check_confirmed(const arguments& given, const std::string& question) {
  if (given.is_sure || ::isatty(STDIN_FILENO) == 0)
    return {};
  std::cerr << question << " [y/N] ";
  std::string answer;
  return std::getline(std::cin, answer) && (answer == "y" || answer == "yes")
           ? status{}
           : fail(errc::conflict, "nothing was changed");
}

result<json_value> replace_members(const admin_tool& agora,
                                   const arguments& given) {
  auto db = begin_replacement(agora, given);
  return db && given.waits ? await_success(agora, *db) : db;
}

result<json_value> cancel_replacement(const admin_tool& agora,
                                      const arguments& given) {
  auto db = agora.call("POST", "/cancel" + given.id);
  db = db && given.waits ? await_step(agora, *db, "") : db;
  if (db)
    report_pause((*db)["replacement"]);
  return db;
}

} // namespace postgres
