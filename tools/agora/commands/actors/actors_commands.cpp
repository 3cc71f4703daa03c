// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/actors/actors_commands.hpp"

#include "runtime/contract/actor_members.hpp"
#include "tools/agora/client/container_client.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/commands/container/container_commands.hpp"
#include "tools/agora/commands/sharing/nesting_commands.hpp"

#include <fcntl.h>
#include <filesystem>

namespace agora::actors_tool {

namespace {

/// An available member, of that shard if possible.
std::string task_to_ask(const json_value& view, uint32_t shard) {
  const auto& shards = view["shards"].items();
  for (size_t i = 0; i < shards.size(); ++i)
    for (const auto& member :
         shards[(shard + i) % shards.size()]["members"].items())
      if (member["available"].is_true() && member["role"].text() != "absent")
        return member["task"].text();
  for (const auto& member : shards.at(shard)["members"].items())
    if (member["available"].is_true())
      return member["task"].text();
  return {};
}

tool_exit run_printing(const actors_request& asked,
                       std::vector<std::string> words) {
  auto view = asked.service();
  auto failed
    = view ? asked.run_in_member(*view, 0, std::move(words)) : view.error();
  return failed ? report(failed) : tool_exit::ok;
}

tool_exit list_services(const actors_request& asked) {
  auto all = asked.ask("GET", "/services");
  // Before the first service, there is no operator.
  if (!all && code_of(all.error()) == errc::not_found)
    all = json_value{json_object{{"services", json_array{}}}};
  return show_answer(asked.tool, all, services_view);
}

tool_exit show_actors(const actors_request& asked) {
  return asked.what.actor.empty()
           ? show_answer(asked.tool, asked.service(), service_view)
           : run_printing(asked, {"show", asked.what.actor});
}

tool_exit call_actor(const actors_request& asked) {
  const auto& what = asked.what;
  return run_printing(asked,
                      {"call", what.actor, what.message, what.json, what.key});
}

tool_exit handle_letters(const actors_request& asked) {
  const auto& what = asked.what;
  if (what.retries && what.drops)
    return report(fail(errc::invalid_config, "--retry excludes --drop"));
  if (auto refused = what.drops
                       ? check_confirmed(asked.tool, "Drop them for good?")
                       : status{})
    return report(refused);
  const auto* action = what.retries ? "retry" : what.drops ? "drop" : "list";
  auto done = run_printing(asked, {"letters", action, what.actor});
  if (done == tool_exit::ok && (what.retries || what.drops))
    std::fputs(what.drops ? "these are dropped\n"
                          : "these are sent again; any that fails returns\n",
               stderr);
  return done;
}

tool_exit print_url(const actors_request& asked) {
  auto done = run_printing(asked, {asked.what.only_ca ? "ca" : "url"});
  // In a pipe, it would become a part of the secret.
  return done == tool_exit::ok && ::isatty(STDOUT_FILENO) == 1
           ? print_text("\n")
           : done;
}

/// The file appears only when it is whole and durable.
status write_backup_file(const actors_request& asked, const json_value& view) {
  const auto& path = asked.what.file;
  auto draft = path + ".XXXXXX";
  const unique_fd file{::mkostemp(draft.data(), O_CLOEXEC)};
  auto cannot_write = [&] {
    return fail(errc::io_failed, "cannot write " + path + ": "
                                   + std::generic_category().message(errno));
  };
  if (!file)
    return cannot_write();
  auto failed = asked.run_in_member(view, 0, {"backup"}, file.get());
  const unique_fd folder{
    ::open(std::filesystem::absolute(path).parent_path().c_str(),
           O_RDONLY | O_CLOEXEC)};
  if (!failed
      && (::fsync(file.get()) != 0 || ::rename(draft.c_str(), path.c_str()) != 0
          || ::fsync(folder.get()) != 0))
    failed = cannot_write();
  if (failed)
    ::unlink(draft.c_str());
  return failed;
}

tool_exit back_up_actors(const actors_request& asked) {
  const auto& path = asked.what.file;
  if (std::error_code ignored;
      !asked.app.force && std::filesystem::exists(path, ignored))
    return report(fail(errc::conflict, path + " exists; --force replaces it"));
  auto view = asked.service();
  if (auto failed = view ? write_backup_file(asked, *view) : view.error())
    return report(failed);
  return asked.tool.json()
           ? print_json(json_value{json_object{{"file", path}}})
           : print_text(asked.app.path() + " is backed up in " + path + "\n");
}

tool_exit destroy_actors(const actors_request& asked) {
  auto id = asked.app.path();
  if (auto refused = check_confirmed(
        asked.tool, "Destroy " + id + " with all its actors' states?"))
    return report(refused);
  auto done = asked.ask("DELETE", "/services" + id);
  if (!done)
    return report(done.error());
  return asked.tool.json()
           ? print_json(*done)
           : print_text(id
                        + " is destroyed; its volumes stay, and in 30 minutes "
                          "`agora volume purge` can delete them\n");
}

void add_deploy_options(command& cmd, app_settings& app,
                        actors_settings& what) {
  cmd.argument("PROGRAM", what.program, "the built program");
  cmd.option("--image", what.image, "an image that has PROGRAM");
  cmd.option("--shards", what.shards, "1 to 16, for good; 1 at first");
  cmd.option("--members", what.members,
             "of each shard: 3, or 1 on a single machine");
  cmd.option("--cpus", what.cpus, "of each member; 0.25 at first");
  cmd.option("--mem", what.mem, "of each member; 640 MiB at first");
  cmd.option("--size", what.size, "of each member's volume; 2 GiB at first");
  cmd.option("--replace-after", what.replace_after,
             "how long a dead member is awaited; 10m at first");
  cmd.option("--restore", what.file, "a backup that a new service starts with");
  cmd.flag("--wait", app.wait, "fail unless all members then run it");
  cmd.option("--wait-timeout", app.wait_timeout,
             "stop waiting after this long; the change goes on");
}

} // namespace

result<json_value> actors_request::ask(const char* method,
                                       const std::string& route,
                                       const json_value& body) const {
  nesting_settings call;
  call.name = actor_members::operator_name;
  call.method = method;
  call.route = percent_encode(route);
  call.body = body.is_null() ? "" : to_json(body);
  auto answer = ask_framework({tool, app, call});
  return answer ? parse_json(answer->body) : answer.error();
}

result<json_value> actors_request::service() const {
  auto view = ask("GET", "/services" + app.path());
  if (!view && code_of(view.error()) == errc::not_found)
    return fail(errc::not_found, "there are no durable actors " + app.path());
  return view;
}

status actors_request::run_in_member(const json_value& view, uint32_t shard,
                                     std::vector<std::string> words,
                                     int file) const {
  auto id = task_to_ask(view, shard);
  if (id.empty())
    return fail(errc::unreachable, "no member is ready; `agora actors show "
                                     + app.path() + "` says why");
  cluster_client cluster{tool.masters, tool.timeout};
  auto task = find_task(cluster, id);
  auto agent
    = task ? agent_http_address(cluster, task->agent_id()) : task.error();
  auto container = agent ? running_container(tool, *task) : agent.error();
  if (!container)
    return container.error();
  std::string errors;
  session_request session{*agent, *container, {}, words[0] == "restore"};
  session.errors = &errors;
  if (file >= 0)
    session.socket = std::make_shared<unique_fd>(::dup(file));
  // During an upgrade, members have different programs.
  session.command.set_shell(false);
  session.command.set_value(actor_members::program_link);
  words.insert(words.begin(), actor_members::program_link);
  session.command.mutable_arguments()->Assign(words.begin(), words.end());
  auto code = run_session(session);
  if (!code || *code == 0)
    return code ? status{} : code.error();
  if (errors.ends_with('\n'))
    errors.pop_back();
  return fail(*code == static_cast<int>(tool_exit::not_found) ? errc::not_found
                                                              : errc::conflict,
              errors.empty() ? "the member has ended, so the outcome is unknown"
                             : errors);
}

void add_actors_commands(command& line, const tool_settings& tool,
                         app_settings& app) {
  auto what = std::make_shared<actors_settings>();
  auto& actors = line.subcommand(
    "actors", "Runs and calls durable actors, whose state survives machines.");
  auto add = [&](const char* name, tool_exit (*run)(const actors_request&),
                 const char* help) -> command& {
    auto& cmd = actors.subcommand(name, help);
    cmd.flags_only();
    cmd.on_run([&tool, &app, what, run] {
      return static_cast<int>(run({tool, app, *what}));
    });
    if (run != list_services)
      cmd.argument("SERVICE", app.id, "its path, such as /bank");
    return cmd;
  };
  add_deploy_options(
    add("deploy", deploy_actors, "Creates or upgrades a service."), app, *what);
  add("list", list_services, "Lists the services.");
  add("show", show_actors, "Shows a service's shards, or one actor.")
    .argument("ACTOR", what->actor, "TYPE/KEY, such as account/42", false);
  auto& call
    = add("call", call_actor, "Sends a message, and prints the reply.");
  call.argument("ACTOR", what->actor, "TYPE/KEY, such as account/42");
  call.argument("MESSAGE", what->message, "its type, such as Deposit");
  call.argument("JSON", what->json, "its fields", false);
  call.option("--key", what->key,
              "calls with one key act once, within ten minutes");
  auto& letters = add("letters", handle_letters,
                      "Prints the messages whose handlers have failed.");
  letters.argument("ACTOR", what->actor, "only those for this one", false);
  letters.flag("--retry", what->retries, "also deliver them again");
  letters.flag("--drop", what->drops, "also delete them");
  add("url", print_url, "Prints the secret URL by which programs call.")
    .flag("--ca", what->only_ca, "print only the CA, for curl");
  auto& backup = add("backup", back_up_actors,
                     "Writes all actors, as of one moment, to a file.");
  backup.argument("FILE", what->file, "for `deploy --restore`");
  backup.flag("--force", app.force, "replace the file");
  add("destroy", destroy_actors, "Deletes a service.");
}

} // namespace agora::actors_tool
