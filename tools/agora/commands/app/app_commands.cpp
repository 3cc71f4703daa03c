// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/app/app_commands.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/commands/logs/logs_command.hpp"

namespace agora {

std::string app_settings::path() const {
  return percent_encode(id.starts_with('/') ? id : "/" + id);
}

std::string app_settings::release_query() const {
  // --wait cannot succeed without a part that is ignored, so it changes
  // nothing.
  return "&replaceFailed=true&pull=" + to_json(pull)
         + "&strict=" + to_json(wait);
}

tool_exit print_json(const json_value& answer) {
  return print_text(printable_json(to_json(answer, json_layout::indented))
                    + "\n");
}

namespace {

command& add_wait_flags(command& cmd, app_settings& app) {
  cmd.flag("--wait", app.wait,
           "wait for the deployment; fail unless the app then works");
  cmd.option("--wait-timeout", app.wait_timeout,
             "stop waiting after this long; the deployment goes on");
  return cmd;
}

} // namespace

command& add_change_flags(command& cmd, app_settings& app) {
  add_wait_flags(cmd, app);
  cmd.option("--rollback-after", app.rollback_after,
             "roll the deployment back if it still runs after this long");
  cmd.flag("--force", app.force, "cancel a deployment that is in the way");
  cmd.flag("--dry-run", app.dry_run, "show the plan, and change nothing");
  return cmd;
}

void add_app_commands(command& line, command& explain,
                      const tool_settings& tool, app_settings& app) {
  using action = tool_exit (*)(const tool_settings&, const app_settings&);
  auto add = [&](command& parent, const char* name, action run,
                 const char* help) -> command& {
    auto& cmd = parent.subcommand(name, help);
    cmd.flags_only();
    cmd.on_run([&tool, &app, run] {
      return static_cast<int>(run(tool, app));
    });
    return cmd;
  };
  auto of_app = [&](command& cmd) -> command& {
    cmd.argument("ID", app.id, "the id of an app or a pod, such as /web");
    return cmd;
  };
  auto changes = [&](command& cmd) -> command& {
    return add_change_flags(cmd, app);
  };
  line.option("--services", app.services,
              "name or URL of the service framework, if there are several");
  auto& apps
    = line.subcommand("app", "Deploys and inspects long-running services.");
  auto& deploy = changes(add(apps, "deploy", deploy_app,
                             "Creates or replaces an app, a pod or a group."));
  deploy.flag("--pull", app.pull, pull_help);
  deploy.argument("FILE", app.file,
                  "its definition in JSON or YAML; - for standard input");
  changes(of_app(add(apps, "edit", edit_app,
                     "Opens the definition in your editor, and deploys it.")));
  of_app(
    add(apps, "wait", wait_for_app,
        "Waits until an app or a group is deployed; fails unless it works."))
    .option("--wait-timeout", app.wait_timeout, "stop waiting after this long");
  add(apps, "list", list_apps, "Lists the apps and pods.");
  of_app(add(apps, "show", show_app, "Shows an app and its instances."));
  of_app(add(apps, "stats", show_app_stats,
             "Shows an app's requests, cpu, memory, canary and autoscaling."));
  add_wait_flags(of_app(add(apps, "promote", promote_app,
                            "Passes the present step of a canary.")),
                 app)
    .flag("--full", app.full, "skip the remaining steps too");
  changes(
    of_app(add(apps, "scale", scale_app, "Sets the number of instances.")))
    .argument("INSTANCES", app.instances, "how many");
  changes(of_app(add(apps, "restart", restart_app,
                     "Replaces all instances, as an upgrade does.")));
  of_app(add(apps, "versions", list_versions,
             "Lists the versions, and what each one changed."));
  changes(
    of_app(add(apps, "rollback", roll_back_app,
               "Returns to the previous version, or withdraws a canary.")))
    .option("--to", app.version,
            "return to this version instead; previous-config: the last one "
            "that differs in more than scale");
  changes(
    of_app(
      add(apps, "destroy", destroy_app,
          "Stops all instances, and deletes the definition and its volumes.")))
    .flag("--group", app.group, "ID is a group: destroy all that it holds");
  add(apps, "deleted", list_deleted_apps, "Lists the deleted apps and pods.");
  auto& restore = changes(
    of_app(add(apps, "restore", restore_app,
               "Brings back a deleted app, pod or group, with its data.")));
  restore.option("--as", app.heir, "give the app or pod this new id");
  restore.option("--deleted-at", app.version,
                 "undo this deletion instead of the last");
  of_app(add(apps, "forget", forget_deleted_apps,
             "Forgets a deleted app, pod or group, which ends `app restore`."))
    .option("--deleted-at", app.version, "only this deletion");
  auto& rebalance
    = add(line, "rebalance", rebalance_apps,
          "Spreads replicas again, such as after a machine has returned.");
  rebalance.argument("ID", app.id, "only this app, pod or group", false);
  rebalance.flag("--dry-run", app.dry_run, "show the moves, and make none");
  rebalance.flag("--cancel", app.cancel,
                 "let the running moves finish, and start no further one");
  auto& wipe = of_app(
    add(apps, "wipe", wipe_instance,
        "Replaces a resident instance, and destroys its volumes for good."));
  wipe.flag("--dry-run", app.dry_run, "show the volumes, and change nothing");
  wipe.argument(
    "INSTANCE", app.instance,
    "its short name, or the id of its task, instance or reservation");
  auto& logs = of_app(add(apps, "logs", show_app_logs,
                          "Copies what the instances have written."));
  logs.flag("-f,--follow", app.follow, "go on while they run");
  logs.flag("--stderr", app.standard_error, "their standard error");
  auto lines = std::make_shared<line_flags>();
  add_line_flags(logs, *lines);
  logs.on_run([&tool, &app, lines] {
    if (*lines == line_flags{})
      return static_cast<int>(show_app_logs(tool, app));
    app.id.insert(0, app.id.starts_with('/') ? "" : "/");
    return static_cast<int>(show_lines(tool, app, *lines));
  });
  of_app(add(explain, "app", explain_app,
             "Says what an app or its deployment waits for."));
  add(line, "deployments", show_deployments, "Lists the running deployments.");
  add(line, "endpoints", show_endpoints,
      "Lists services with their instances, and the balancers that have them.");
  auto& events = add(line, "events", show_events,
                     "Shows the recent events of services and jobs.");
  events.flag("-f,--follow", app.follow,
              "show new events as they happen instead");
  events.repeated("--type", app.event_types, "TYPE",
                  "only events of this type");
}

} // namespace agora
