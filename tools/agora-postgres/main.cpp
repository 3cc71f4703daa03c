// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "change_command.hpp"
#include "client_commands.hpp"
#include "database_routes.hpp"
#include "own_commands.hpp"
#include "replace_commands.hpp"
#include <cmath>
#include <iostream>
#include <thread>

namespace postgres {

namespace {

void print(const arguments& given, const json_value& db) {
  if (given.wants_json) {
    std::cout << to_json(db) << '\n';
    return;
  }
  const auto& message = db["message"].text();
  std::cout << db["id"].text() << ": " << db["state"].text()
            << (message.empty() ? "" : ": ") << message << '\n';
  if (given.verb == "list" || db["state"].text() == "deleted")
    return;
  for (const auto& line : db["summary"].items())
    std::cout << "  " << line.text() << '\n';
  const auto& id = db["id"].text();
  std::cout << "  Apps connect to " << id.substr(id.rfind('/') + 1)
            << ":5432, as app, with the password in the secret "
            << db["secret"].text() << ".\n";
}

/// @returns the database as it was last seen.
result<json_value> await_database(const admin_tool& agora,
                                  const arguments& given, json_value db) {
  using clock = std::chrono::steady_clock;
  auto deadline = clock::now() + std::chrono::minutes{30};
  auto path = "/databases" + db["id"].text();
  auto wanted = to_json(db["wanted"]);
  auto is_waiting = [&] {
    // A backup needs no replica.
    return given.waits
           && (given.verb == "backup" ? db["awaitsBackup"].is_true()
                                          && db["state"].text() != "failed"
                                      : db["state"].text() == "pending");
  };
  for (std::string said; is_waiting() && clock::now() < deadline;) {
    if (const auto& text = db["message"].text(); !text.empty() && text != said)
      std::cerr << "agora-postgres: waiting: " << (said = text) << '\n';
    std::this_thread::sleep_for(std::chrono::seconds{1});
    // The operator may be moving to another machine.
    if (auto next = agora.call("GET", path, {}, true))
      db = *next;
    // Its readiness would be the success of that other change.
    if (to_json(db["wanted"]) != wanted || db["state"].text() == "deleted")
      return fail(errc::conflict, "another change has replaced this one");
  }
  print(given, db);
  if (is_waiting() || (given.waits && db["state"].text() == "failed"))
    return fail(errc::conflict, "it is not ready; `agora explain app "
                                  + db["id"].text() + "` and `agora logs "
                                  + db["id"].text() + "` say why");
  return db;
}

result<json_value> delete_database(const admin_tool& agora,
                                   const arguments& given) {
  if (auto refusal = check_confirmed(
        given, "Delete " + given.id
                 + "? Its volumes stay until `agora volume purge`."))
    return refusal;
  return agora.call("DELETE", "/databases" + given.id);
}

status show(const admin_tool& agora, const arguments& given) {
  auto found = agora.call("GET", "/databases" + given.id, {}, true);
  if (!found && code_of(found.error()) != errc::not_found)
    found = agora.call("GET", "/databases" + given.id);
  else if (!found && given.verb == "show")
    return fail(errc::not_found, "there is no database " + given.id);
  // Before the first database, there is no operator to ask.
  else if (!found)
    found = json_value{json_object{{"databases", json_array{}}}};
  if (found && (given.verb == "show" || given.wants_json))
    print(given, *found);
  else if (found)
    for (const auto& db : (*found)["databases"].items())
      print(given, db);
  return found ? status{} : found.error();
}

void print_reach(const std::string& title, const json_value& archive,
                 moment since) {
  auto first = archive["firstBackup"].number();
  if (first == 0)
    return;
  auto from = std::max(first, since);
  // New members have last archived before they began to serve.
  auto to = std::max(from, archive["archivedAt"].number());
  std::cout << title << " reaches from " << time_text(from) << " to "
            << time_text(to) << ".\n";
}

status list_backups(const admin_tool& agora, const arguments& given) {
  auto db = agora.call("GET", "/databases" + given.id);
  if (!db)
    return db.error();
  if ((*db)["wanted"]["backup"].text().empty())
    return fail(errc::conflict, given.id
                                  + " has no repository; give it one with "
                                    "`agora-postgres update --backup`");
  if (given.wants_json) {
    print(given, *db);
    return {};
  }
  for (const auto& backup : (*db)["backups"].items())
    std::cout << time_text(backup["endedAt"].number()) << "  "
              << backup["type"].text() << "  "
              << std::ceil(backup["bytes"].number() / 0x1p20) << " MiB\n";
  for (const auto& period : (*db)["earlier"].items())
    print_reach("The archive of former members", period["archive"],
                period["since"].number());
  print_reach("The archive", (*db)["archive"], (*db)["servesSince"].number());
  return {};
}

status switch_over(const admin_tool& agora, const arguments& given) {
  auto before = agora.call("POST", "/switchover" + given.id);
  auto after = before ? await_database(agora, given, *before) : before;
  if (!after)
    return after.error();
  auto former = primary_task(*before);
  auto present = primary_task(*after);
  return given.waits && former && present && *former == *present
           ? fail(errc::conflict, "the primary has stayed; `agora logs "
                                    + given.id + "` says why")
           : status{};
}

/// The operator would refuse them, but only after a build.
status check_project_may(const arguments& given) {
  const auto& verb = given.verb;
  if (verb == "create" || verb == "update"
      || (verb == "delete" && !given.id.ends_with(undo_place)))
    return fail(errc::conflict, "a project's token may not " + verb
                                  + " a database; `agora up` and `agora down` "
                                    "do that, by the key x-agora.postgres");
  return verb == "undelete" || verb == "upgrade" || !given.body["as"].is_null()
           ? fail(errc::conflict, "a project's token may not do that")
           : status{};
}

result<json_value> send_change(const admin_tool& agora,
                               const arguments& given) {
  const auto& verb = given.verb;
  // An earlier attempt may have restored the app already.
  if (verb == "undelete" && !agora.run({"app", "show", given.id}, true))
    if (auto done = agora.run({"app", "restore", given.id}); !done)
      return done.error();
  if (verb == "undelete" || verb == "backup")
    return agora.call("POST", "/" + verb + given.id);
  if (verb == "import" || verb == "upgrade"
      || (verb == "restore" && given.body["as"].is_null()))
    return replace_members(agora, given);
  return verb == "delete"   ? delete_database(agora, given)
         : verb == "cancel" ? cancel_replacement(agora, given)
         : verb == "rotate" ? rotate_password(agora, given)
                            : change(agora, given);
}

status run(arguments given) {
  const admin_tool agora{given.tenant};
  const auto& verb = given.verb;
  auto who = agora.read({"whoami"});
  if (!who)
    return who.error();
  given.is_of_project = !(*who)["project"].text().empty();
  if (auto refusal = given.is_of_project ? check_project_may(given) : status{})
    return refusal;
  if (verb == "create" && (*who)["name"].text().empty())
    return fail(errc::conflict, "databases need a cluster of `agorad init`");
  if (verb == "backups")
    return list_backups(agora, given);
  if (verb == "list" || verb == "show")
    return show(agora, given);
  if (verb == "psql" || verb == "dump")
    return run_client(agora, given);
  if (verb == "switchover")
    return switch_over(agora, given);
  auto db = send_change(agora, given);
  db = db ? await_database(agora, given, *db) : db;
  return db ? status{} : db.error();
}

/// On the cluster network, it listens on another port than others dial.
int serve(std::vector<char*> words) {
  // NOLINTBEGIN(concurrency-mt-unsafe): nothing sets a variable.
  const auto* host = std::getenv("HOST");
  const auto* port = std::getenv("PORT_8500");
  // NOLINTEND(concurrency-mt-unsafe)
  std::string listen = "--listen=0.0.0.0:8500";
  std::string advertise = "--advertise=";
  if (host != nullptr && port != nullptr)
    words.insert(
      words.end(),
      {listen.data(), advertise.append(host).append(":").append(port).data()});
  return scheduler_main(static_cast<int>(words.size()), words.data(),
                        operator_framework(start_own_command));
}

} // namespace

} // namespace postgres

int main(int argc, char** argv) try {
  using namespace postgres;
  if (argc > 1 && std::string_view{argv[1]} == "serve")
    return serve({argv + 1, argv + argc});
  auto given = read_arguments({argv + 1, argv + argc},
                              static_cast<moment>(std::time(nullptr)));
  if (given && given->wants_help) {
    std::cout << usage;
    return 0;
  }
  auto failed = given ? run(*given) : given.error();
  if (failed && !text_of(failed).empty())
    std::cerr << "agora-postgres: " << text_of(failed) << '\n';
  return !failed                                ? 0
         : !given                               ? 2
         : code_of(failed) == errc::unreachable ? 3
         : code_of(failed) == errc::not_found   ? 4
                                                : 1;
} catch (const std::exception& error) {
  std::cerr << "agora-postgres: " << error.what() << '\n';
  return 1;
}
