// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/compose_commands.hpp"

#include "tools/agora/commands/compose/config_command.hpp"

namespace agora::compose {

void add_commands(command& line, const tool_settings& tool, app_settings& app) {
  auto flags = std::make_shared<project_flags>();
  auto add_shared = [&](command& cmd, decltype(&bring_up) run) {
    add_project_options(cmd, flags->project);
    cmd.flag("--dry-run", app.dry_run, "show the diff, and change nothing");
    cmd.option("--wait-timeout", app.wait_timeout,
               "stop waiting after this long; the deployment goes on");
    cmd.on_run([&tool, &app, flags, run] {
      auto failed = run(tool, app, *flags);
      return static_cast<int>(failed ? report(failed) : tool_exit::ok);
    });
  };
  auto& nested = line.subcommand("compose", "Reads and runs Compose files.");
  add_compose_config_command(nested, tool);
  for (auto* parent : {&line, &nested}) {
    auto& up = parent->subcommand("up", "Starts or updates a Compose project.");
    add_shared(up, bring_up);
    up.option(
      "--registry", flags->registry,
      "build with this machine's Docker, and push to this HOST[:PORT][/PATH]");
    up.option("--build-mem", flags->build_mem,
              "MiB that a build in the cluster requests, and may use");
    up.repeated("--domain", flags->domains, "[SERVICE=]NAME",
                "serve it at this name, also after later ups; none ends that");
    up.repeated("--port", flags->ports, "[SERVICE=]NUMBER",
                "its port, also after later ups; none returns to the image's");
    up.flag("--wait", app.wait,
            "wait for the deployment; fail unless all services then work");
    up.flag(
      "--rollback-on-failure", flags->release.rolls_back,
      "return to the last good release unless it is up by --wait-timeout");
    up.option("--images-from", flags->release.images_from,
              "run the images of this project's last successful release");
    up.option("--commit", flags->release.commit,
              "the release's commit; by default git's");
    up.option("-m,--message", flags->release.message,
              "the release's message; by default that of git's commit");
    up.repeated(
      "--override", flags->project.overrides, "NAME",
      "let this secret's file or shell variable replace the stored value; "
      "`.env` lets that file add variables");
    up.flag("--pull", app.pull, pull_help);
    up.flag("--sync", flags->sync,
            "send local edits also to binds that a service has written to");
    up.repeated("--sync-only", flags->sync_only, "PATH",
                "the same for this bind");
    up.flag("--docker-rules", flags->docker_rules,
            "run containers as Docker does; a new project's default");
    up.flag("--remove-orphans", flags->remove_orphans,
            "remove the services that the files no longer have");
    up.flag(
      "--force", app.force,
      "deploy what cannot start yet, and take over any deployment in the way");
    up.flag("--build", flags->build,
            "also build the services that have an `image`");
    up.flag("-d,--detach", flags->detach, "always the case");
    auto& down = parent->subcommand(
      "down", "Removes a Compose project, and keeps its volumes.");
    add_shared(down, take_down);
    down.flag("-v,--volumes", flags->volumes,
              "delete its volumes for good, except binds");
    down.flag("--remove-orphans", flags->remove_orphans, "always the case");
    down.flag("--force", app.force, "take over any deployment in the way");
  }
}

} // namespace agora::compose
