// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "admin_tool.hpp"
#include "arguments.hpp"
#include "database_routes.hpp"
#include <iostream>
#include <map>
#include <set>
#include <thread>
#include <unistd.h>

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
status check_flags(const admin_tool& agora, const arguments& given,
                   const json_value& before) {
  auto trial = given.body;
  auto id = given.verb == "restore" ? trial.take("as").text() : given.id;
  trial.take("at");
  if (given.verb == "restore")
    trial.take("lost");
  if (given.verb == "create")
    trial.set("image", "unbuilt").set("version", 15);
  auto wanted = patched(before, trial);
  if (!wanted)
    return wanted.error();
  for (const auto& [name, value] : trial["settings"].members())
    if (value.is_null() && before["settings"][name].is_null())
      return fail(errc::conflict, "--unset: " + name + " is not set");
  if (given.verb != "update" && agora.run({"app", "show", id}, true))
    return fail(errc::conflict, id + " exists already");
  auto resizes = !trial["instances"].is_null() || !trial["mem"].is_null()
                 || !trial["cpus"].is_null();
  return given.verb != "update" || resizes ? check_machines(agora, *wanted)
                                           : status{};
}

/// Only PostgreSQL can judge a setting, and only a task can read a repository's
/// secret. So a container of the image checks a change before it is made.
result<json_value> checked_body(const admin_tool& agora, const arguments& given,
                                const json_value& before) {
  auto body = given.body;
  if (before.is_null() || given.rebuilds || !given.base_image.empty()) {
    auto image = agora.build_image(given.base_image, given.rebuilds);
    if (!image)
      return image.error();
    body.set("image", *image);
  }
  auto pick = [&](const char* key) {
    return (body[key].is_null() ? before : body)[key].text();
  };
  json_object settings = body["settings"].members();
  std::erase_if(settings, [](const auto& one) {
    return one.second.is_null();
  });
  std::vector<std::string> words{"run", "--user=nobody",
                                 "--image=" + pick("image")};
  if (!pick("backup").empty())
    words.push_back("--secret=REPOSITORY=repositories/" + pick("backup"));
  words.insert(words.end(), {"--", "agora-member", "check", to_json(settings)});
  auto output = agora.run(std::move(words));
  auto facts = output ? parse_json(*output) : output.error();
  if (!facts)
    return fail(errc::conflict,
                "a setting or the repository is refused; nothing was changed");
  return body.set("version", (*facts)["version"])
    .set("directory", (*facts)["directory"]);
}

status await_database(const admin_tool& agora, const arguments& given,
                      json_value db) {
  using clock = std::chrono::steady_clock;
  auto deadline = clock::now() + std::chrono::minutes{30};
  auto path = "/databases" + db["id"].text();
  auto wanted = to_json(db["wanted"]);
  auto is_waiting = [&] {
    return given.waits && db["state"].text() == "pending";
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
  return {};
}

result<json_value> change(const admin_tool& agora, const arguments& given) {
  auto is_new = given.verb == "create";
  auto before
    = is_new ? json_value{} : agora.call("GET", "/databases" + given.id);
  if (!before)
    return before;
  auto bad = check_flags(agora, given, (*before)["wanted"]);
  auto body = bad ? bad : checked_body(agora, given, (*before)["wanted"]);
  if (auto failed = body ? agora.start_operator() : body.error())
    return failed;
  auto path = given.id + (given.replaces ? "?replace=true" : "");
  return given.verb == "restore"
           ? agora.call("POST", "/restore" + path, *body)
           : agora.call(is_new ? "PUT" : "PATCH", "/databases" + path, *body);
}

result<json_value> delete_database(const admin_tool& agora,
                                   const arguments& given) {
  if (std::string answer; !given.is_sure && ::isatty(STDIN_FILENO) != 0) {
    std::cerr << "Delete " << given.id
              << "? Its volumes stay until `agora volume purge`. [y/N] ";
    if (!std::getline(std::cin, answer) || (answer != "y" && answer != "yes"))
      return fail(errc::conflict, "nothing was deleted");
  }
  return agora.call("DELETE", "/databases" + given.id);
}

status run(const arguments& given) {
  const admin_tool agora{given.tenant};
  if (given.verb == "list" || given.verb == "show") {
    auto found = agora.call("GET", "/databases" + given.id, {}, true);
    // Before the first database, there is no operator to ask.
    if (!found && code_of(found.error()) == errc::not_found) {
      if (given.verb == "show")
        return fail(errc::not_found, "there is no database " + given.id);
      found = json_value{json_object{{"databases", json_array{}}}};
    } else if (!found) {
      found = agora.call("GET", "/databases" + given.id);
    }
    if (found && (given.verb == "show" || given.wants_json))
      print(given, *found);
    else if (found)
      for (const auto& one : (*found)["databases"].items())
        print(given, one);
    return found ? status{} : found.error();
  }
  // An earlier attempt may have restored the app already.
  if (given.verb == "undelete" && !agora.run({"app", "show", given.id}, true))
    if (auto done = agora.run({"app", "restore", given.id}); !done)
      return done.error();
  auto db = given.verb == "delete" ? delete_database(agora, given)
            : given.verb == "undelete"
              ? agora.call("POST", "/undelete" + given.id)
              : change(agora, given);
  return db ? await_database(agora, given, *db) : db.error();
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
                        operator_framework());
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
