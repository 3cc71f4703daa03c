// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/read_file.hpp"
#include "runtime/base/record_io.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/actor_members.hpp"
#include "runtime/process/unique_fd.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/actors/actors_commands.hpp"
#include "tools/agora/commands/logs/logs_command.hpp"

#include "agora/shards/stored.pb.h"

#include <fcntl.h>
#include <thread>

namespace agora::actors_tool {

namespace {

using wait_clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds poll_pause{200};

/// One only if the cluster is known to have one machine. With two, three
/// members wait for the third, which is safer than one that nobody has chosen.
uint32_t usual_members(const tool_settings& tool) {
  session::ToolRequest request;
  request.mutable_get_agents();
  auto answer = cluster_client{tool.masters, tool.timeout}.ask(request);
  std::set<std::string> machines;
  if (answer)
    for (const auto& agent : answer->agents().agents())
      machines.insert(agent.info().hostname());
  return machines.size() == 1 ? 1 : 3;
}

/// @returns whether it has the service.
result<bool> start_operator(const actors_request& asked) {
  auto all = asked.ask("GET", "/services");
  if (!all && code_of(all.error()) == errc::not_found)
    if (auto failed = api_of(services_client{asked.tool, asked.app.services})
                        .change({"PUT", std::string{"/agora/operators/"}
                                          + actor_members::operator_name}))
      return failed;
  for (auto deadline = wait_clock::now() + std::chrono::minutes{2};
       !all && wait_clock::now() < deadline
       && (code_of(all.error()) == errc::not_found
           || code_of(all.error()) == errc::unreachable);
       all = asked.ask("GET", "/services"))
    std::this_thread::sleep_for(poll_pause);
  if (!all)
    return all.error();
  return std::ranges::any_of((*all)["services"].items(),
                             [&](const auto& known) {
                               return known["id"].text() == asked.app.path();
                             });
}

/// Read before a service is made, whose shards cannot change. 0 without a
/// backup.
result<uint32_t> shards_in_backup(const actors_settings& what) {
  if (what.file.empty())
    return 0U;
  auto start = read_file(what.file, record_reader::record_limit);
  if (start.error != 0 && start.error != EFBIG)
    return fail(errc::invalid_config,
                "cannot read " + what.file + ": "
                  + std::generic_category().message(start.error));
  record_reader records;
  records.add(start.bytes);
  auto record = records.next();
  shards::BackupPart first;
  if (!record || !*record || !first.ParseFromString(**record)
      || first.shards() == 0)
    return fail(errc::invalid_config,
                what.file + " is damaged, or is no backup of durable actors");
  if (what.shards && *what.shards != first.shards())
    return fail(errc::invalid_config, what.file + " needs --shards "
                                        + std::to_string(first.shards()));
  return first.shards();
}

json_value deploy_body(const actors_request& asked, bool exists,
                       uint32_t restored_shards) {
  const auto& what = asked.what;
  json_value body = json_object{{"restore", !what.file.empty()}};
  if (what.shards || restored_shards > 0)
    body.set("shards", what.shards.value_or(restored_shards));
  if (what.members || !exists)
    body.set("members",
             what.members ? *what.members : usual_members(asked.tool));
  if (what.cpus)
    body.set("cpus", *what.cpus);
  if (what.mem)
    body.set("mem", what.mem->bytes >> 20);
  if (what.size)
    body.set("size", what.size->bytes >> 20);
  if (what.replace_after)
    body.set("replaceAfterSeconds", what.replace_after->count() / 1'000);
  return body;
}

/// It waits for an earlier service of that id to be gone.
result<json_value> put_service(const actors_request& asked,
                               const json_value& body) {
  auto deadline = wait_clock::now() + std::chrono::minutes{2};
  for (;; std::this_thread::sleep_for(poll_pause)) {
    auto view = asked.ask("PUT", "/services" + asked.app.path(), body);
    if (view || code_of(view.error()) != errc::unreachable
        || wait_clock::now() > deadline)
      return view;
  }
}

/// Each shard reads the whole file, and takes its part.
status load_shards(const actors_request& asked, const json_value& view) {
  for (uint32_t shard = 0; shard < view["shards"].items().size(); ++shard) {
    const unique_fd file{::open(asked.what.file.c_str(), O_RDONLY | O_CLOEXEC)};
    json_value only
      = json_object{{"shards", json_array(1, view["shards"].items()[shard])}};
    if (auto failed = asked.run_in_member(only, 0, {"restore"}, file.get()))
      return failed;
  }
  auto done = asked.ask("POST", "/restored" + asked.app.path());
  return done ? status{} : done.error();
}

/// The program's own words name the field that it would misread.
status report_refusal(const actors_request& asked, const json_value& view) {
  if (!asked.tool.json()) {
    auto app = asked.app;
    app.id = app.path() + "/check";
    show_lines(asked.tool, app, {.tail = 1});
  }
  return fail(errc::conflict, view["refusal"].text());
}

result<json_value> await_service(const actors_request& asked, json_value view) {
  auto release = view["release"].integer();
  auto deadline = wait_clock::now() + asked.app.wait_timeout;
  for (std::string said;; std::this_thread::sleep_for(poll_pause)) {
    const auto& state = view["state"].text();
    const auto& message = view["message"].text();
    if (view["release"].integer() != release)
      return fail(errc::conflict, "another release has replaced this one");
    if (!view["refusal"].text().empty())
      return report_refusal(asked, view);
    if (state == "ready")
      return view;
    if (state == "failed" || wait_clock::now() > deadline)
      return fail(errc::conflict, "it is not ready: " + message);
    if (state == "awaits-restore") {
      if (auto failed = load_shards(asked, view))
        return fail(code_of(failed),
                    text_of(failed) + "; " + asked.app.path()
                      + " serves nothing until you repeat its restore, or "
                        "destroy it");
      view.set("state", "pending");
      deadline = wait_clock::now() + asked.app.wait_timeout;
    } else if (!message.empty() && std::exchange(said, message) != message) {
      std::fprintf(stderr, "waiting: %s\n", printable(said).c_str());
    }
    // The operator may be moving to another machine.
    if (auto next = asked.service())
      view = std::move(*next);
    else if (code_of(next.error()) == errc::not_found)
      return next;
  }
}

} // namespace

tool_exit deploy_actors(const actors_request& asked) {
  const auto& backup = asked.what.file;
  auto shards = shards_in_backup(asked.what);
  auto program = shards ? ship_program(asked) : shards.error();
  auto exists = program ? start_operator(asked) : program.error();
  if (!exists)
    return report(exists.error());
  auto body = deploy_body(asked, *exists, *shards);
  auto view = put_service(asked, body.set("program", *program));
  if (view && (asked.app.wait || !backup.empty()))
    view = await_service(asked, std::move(*view));
  return show_answer(asked.tool, view, service_view);
}

} // namespace agora::actors_tool
