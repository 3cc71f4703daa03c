// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/release_watch.hpp"
#include "tools/agora/commands/compose/request_client.hpp"

namespace agora::compose {

namespace {

/// One `agora project cancel`.
struct project_canceller {
  site_cluster cluster;
  std::string group;
  /// The ids of the requests that have ended for it.
  json_array cancelled = {};
  /// Null unless a release was running.
  json_value release = {};

  status read(const char* method, const std::string& target,
              google::protobuf::Message& answer) {
    auto services = services_name(cluster);
    auto body
      = services
          ? ask_leader(cluster, {method,
                                 requests_path(group) + target + "tenant="
                                   + percent_encode(cluster.tool.tenant)
                                   + "&services=" + percent_encode(*services),
                                 {},
                                 {},
                                 {}})
          : services.error();
    return body ? from_json(*body, answer) : body.error();
  }

  /// A request may yet begin its release, so each is followed to its end.
  status cancel_requests() {
    auto deadline = std::chrono::steady_clock::now() + cluster.app.wait_timeout;
    RequestList open;
    if (auto failed = read("DELETE", "?", open))
      return failed;
    for (auto& request : *open.mutable_requests()) {
      while (request.stage() != ENDED) {
        if (std::chrono::steady_clock::now() > deadline)
          return fail(errc::timeout, "a request has not ended in time");
        if (auto failed = read("GET",
                               "/" + request.id()
                                 + "?after=" + std::to_string(UINT32_MAX) + "&",
                               request))
          return failed;
      }
      if (request.is_cancelled())
        cancelled.emplace_back(request.id());
    }
    return {};
  }

  status cancel_release() {
    release_client releases{cluster.scheduler_of(cluster.tool.tenant), group};
    auto all = releases.list();
    if (!all)
      return all.error();
    const auto& list = (*all)["releases"].items();
    if (list.empty() || list.front()["state"].text() != "RUNNING")
      return {};
    auto ended = releases.cancel(list.front()["number"]);
    if (!ended)
      return ended.error();
    release = std::move(*ended);
    if (!cluster.app.wait || release["rolledBackBy"].is_null())
      return {};
    auto back = await_release(
      releases, static_cast<uint32_t>(release["rolledBackBy"].number()),
      std::chrono::steady_clock::now() + cluster.app.wait_timeout);
    if (!back || (*back)["state"].text() == "SUCCEEDED")
      return back ? status{} : back.error();
    return explain_failure(releases, *back, {}, cluster.app.wait_timeout);
  }

  status run() {
    auto failed = cancel_requests();
    if (!failed)
      failed = cancel_release();
    if (failed)
      return failed;
    if (cancelled.empty() && release.is_null())
      return fail(errc::conflict, group + " has nothing to cancel");
    if (cluster.tool.json())
      return write_json(
        json_object{{"requests", cancelled}, {"release", release}});
    std::string text;
    for (const auto& id : cancelled)
      text.append("cancelled request ").append(printable(id.text())) += '\n';
    if (!release.is_null())
      text += "cancelled release " + to_json(release["number"])
              + (release["rolledBackBy"].is_null()
                   ? "\n"
                   : "; release " + to_json(release["rolledBackBy"])
                       + " returns to the last one that has succeeded\n");
    return write_output(text);
  }
};

} // namespace

void add_cancel_command(command& project, const tool_settings& tool,
                        app_settings& app) {
  auto name = std::make_shared<std::string>();
  auto& cancel = project.subcommand(
    "cancel", "Stops a release that is being prepared or deployed.");
  cancel.flags_only();
  cancel.argument("PROJECT", *name, "its name");
  cancel.flag("--wait", app.wait, "fail unless the last release is up again");
  cancel.option("--wait-timeout", app.wait_timeout,
                "stop waiting after this long");
  cancel.on_run([&tool, &app, name] {
    auto group = group_of(name->substr(name->starts_with('/') ? 1 : 0));
    auto failed = project_canceller{{tool, app}, std::move(group)}.run();
    return static_cast<int>(failed ? report(failed) : tool_exit::ok);
  });
}

} // namespace agora::compose
