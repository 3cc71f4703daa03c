// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/sharing/nesting_commands.hpp"

#include "runtime/base/words.hpp"
#include "runtime/node/command_line.hpp"

namespace agora {

namespace {

void add_tenant_options(command& cmd, app_settings& app,
                        nesting_settings& what) {
  cmd.option("--guarantee", what.guarantee,
             "what it can always get, as cpus:8;mem:16384, or none");
  cmd.option("--limit", what.limit,
             "the most that it and its schedulers may use, or none");
  cmd.option("--weight", what.weight,
             "its share against its siblings; 1 at first");
  cmd.option("--service-ports", what.service_ports,
             "service ports to give it, as 12000-12099; a new one gets up to "
             "200 otherwise");
  cmd.option("--scheduler-cpus", what.scheduler_cpus,
             "cpus of its scheduler; 0.1 at first");
  cmd.option("--scheduler-mem", what.scheduler_mem,
             "memory of its scheduler; 128 MiB at first");
  cmd.repeated("--constraint", what.constraints, "FIELD:OPERATOR[:VALUE]",
               "where its scheduler may run");
  cmd.flag("--force", app.force,
           "also if the guarantees exceed the cluster, the limit is below what "
           "it uses, or a deployment is in the way");
}

} // namespace

std::string nesting_request::path() const {
  return join_words(split_words(tool.tenant + "/" + what.name, "/"), "/");
}

void add_nesting_commands(command& line, const tool_settings& tool,
                          app_settings& app, nesting_settings& what) {
  using action = tool_exit (*)(const nesting_request&);
  auto add = [&](command& parent, const char* name, action run,
                 const char* help) -> command& {
    auto& cmd = parent.subcommand(name, help);
    cmd.flags_only();
    cmd.on_run([&tool, &app, &what, run] {
      return static_cast<int>(run({tool, app, what}));
    });
    return cmd;
  };
  auto named = [&](command& cmd) -> command& {
    cmd.argument("NAME", what.name,
                 "its path, such as search or search/ranking");
    return cmd;
  };
  auto waits = [&](command& cmd) -> command& {
    cmd.flag("--no-wait", what.no_wait,
             "return once the master has accepted it");
    cmd.option("--wait-timeout", app.wait_timeout,
               "stop waiting after this long; the change goes on");
    return cmd;
  };
  auto removes = [&](command& cmd) {
    cmd.flag("-r,--recursive", what.recursive, "also end all that it runs");
    cmd.flag("--dry-run", app.dry_run, "only list what would end");
  };
  auto& tenants = line.subcommand(
    "tenant",
    "Manages tenants: each has a role, a quota and a service framework.");
  add_tenant_options(
    waits(named(add(tenants, "create", create_tenant,
                    "Creates a tenant, and waits for its scheduler."))),
    app, what);
  add(tenants, "list", list_tenants, "Lists the tenants with their quota.");
  named(add(tenants, "show", show_tenant, "Shows a tenant and its addresses."));
  add_tenant_options(
    waits(named(add(tenants, "update", update_tenant,
                    "Changes what is given, and keeps the rest."))),
    app, what);
  removes(waits(
    named(add(tenants, "remove", remove_tenant, "Ends a tenant, for good."))));
  auto& frameworks = line.subcommand(
    "framework", "Manages frameworks whose scheduler a root or a tenant runs.");
  auto& create = add(frameworks, "new", create_project,
                     "Creates the CMake project of a new framework.");
  create.argument("NAME", what.name, "its name, which is also its directory");
  create.option("--kind", what.kind,
                "queue, which runs tasks; operator, which owns apps; or "
                "actors, which keep their state");
  auto& call = named(add(frameworks, "call", call_framework,
                         "Sends a request to a managed framework's API."));
  call.argument("METHOD", what.method, "GET, PUT, POST, PATCH or DELETE");
  call.argument("PATH", what.route, "such as /items/first");
  call.option("--json", what.body, "the body");
  add_change_flags(add(frameworks, "deploy", deploy_framework,
                       "Creates or upgrades a managed framework."),
                   app)
    .argument("FILE", app.file,
              "its definition in JSON or YAML; - for standard input");
  named(add(frameworks, "start", start_framework,
            "Starts agora-postgres or agora-actors, unless it runs."));
  add_change_flags(
    named(add(frameworks, "restart", restart_framework,
              "Replaces its scheduler; its tasks keep running.")),
    app);
  removes(
    waits(named(add(frameworks, "remove", remove_framework,
                    "Ends a managed framework and its tasks, for good."))));
}

} // namespace agora
