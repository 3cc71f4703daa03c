// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "client_commands.hpp"

#include <random>
#include <unistd.h>

namespace postgres {

namespace {

/// The words of `agora` that run a client with these `flags`, such as -i.
/// The members trust their own socket, so a project's token may not enter them.
/// Its client runs in a container beside them, and logs in as app.
result<std::vector<std::string>> client_words(const arguments& given,
                                              const json_value& db,
                                              const char* flags,
                                              const std::string& program) {
  auto task = primary_task(db);
  if (!task)
    return task.error();
  std::vector<std::string> words;
  if (given.is_of_project)
    words = {"run", "--like", given.id, "--mem=256"};
  else
    words = {"exec", *task};
  if (*flags != '\0')
    words.emplace_back(flags);
  const std::string login
    = given.is_of_project ? "PGHOST=$NAME PGUSER=app PGPASSWORD=$APP_PASSWORD"
      : program == "pg_dump" ? "PGHOST=/tmp PGUSER=postgres"
                             : "PGHOST=/tmp PGUSER=app";
  words.insert(words.end(),
               {"--", "sh", "-c", login + R"( PGDATABASE=app exec "$0" "$@")",
                programs_of(db["wanted"]) + program});
  return words;
}

std::string random_password() {
  constexpr std::string_view digits = "0123456789abcdef";
  std::random_device source{"/dev/urandom"};
  std::string password(32, '0');
  for (auto& digit : password)
    digit = digits[source() % digits.size()];
  return password;
}

} // namespace

result<std::string> primary_task(const json_value& db) {
  for (const auto& member : db["members"].items())
    if (member["role"].text() == "primary" && !member["task"].text().empty())
      return member["task"].text();
  return fail(errc::conflict, db["id"].text() + " has no primary");
}

status run_client(const admin_tool& agora, const arguments& given) {
  auto is_shell = given.verb == "psql";
  auto is_terminal
    = ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0;
  auto db = agora.call("GET", "/databases" + given.id);
  auto words = db ? client_words(given, *db,
                                 !is_shell     ? ""
                                 : is_terminal ? "-it"
                                               : "-i",
                                 is_shell ? "psql" : "pg_dump")
                  : db.error();
  if (!words)
    return words.error();
  words->insert(words->end(), given.passed_on.begin(), given.passed_on.end());
  return agora.become(std::move(*words));
}

result<bool> has_tables(const admin_tool& agora, const arguments& given,
                        const json_value& db) {
  // Neither the system's, nor those of an extension.
  constexpr const char* query = R"(
    select from pg_class where relkind in ('r', 'p') and oid >= 16384
      and oid not in (select objid from pg_depend where deptype = 'e') limit 1)";
  auto words = client_words(given, db, "", "psql");
  if (!words)
    return words.error();
  words->insert(words->end(),
                {"-XAtc", "select exists (" + std::string{query} + ")"});
  auto answer = agora.run(std::move(*words));
  if (!answer)
    return answer.error();
  return !answer->starts_with('f');
}

result<json_value> rotate_password(const admin_tool& agora,
                                   const arguments& given) {
  auto db = agora.call("GET", "/databases" + given.id);
  // The new members may have the old password already.
  if (db && !(*db)["replacement"].is_null() && (*db)["canUndo"].is_null())
    return fail(errc::conflict, "wait until its "
                                  + (*db)["replacement"]["kind"].text()
                                  + " has ended");
  auto words = db ? client_words(given, *db, "-i", "psql") : db.error();
  if (!words)
    return words.error();
  // psql sends only a hash, so no log gets the password.
  words->insert(words->end(), {"-Xc", "\\password app"});
  auto password = random_password();
  if (!agora.run(std::move(*words), true, password + "\n" + password + "\n"))
    return fail(errc::conflict, "the primary has not confirmed a new password; "
                                "run this again");
  if (!agora.run({"secret", "set", (*db)["secret"].text(), "--restart",
                  "--except", given.id},
                 false, password))
    return fail(errc::conflict,
                "the database has a new password, which not all of its clients "
                "have; run this again");
  // That ends the sessions which the old password has opened.
  return agora.call("POST", "/restart" + given.id);
}

} // namespace postgres
