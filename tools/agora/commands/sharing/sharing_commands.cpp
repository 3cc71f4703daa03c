// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/sharing/sharing_commands.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/commands/backup/backup_commands.hpp"
#include "tools/agora/commands/sharing/external_commands.hpp"

namespace agora {

namespace {

/// Declares commands with the arguments that several of them share.
struct sharing_builder {
  using action = tool_exit (*)(const tool_settings&, const sharing_settings&);

  const tool_settings& tool;
  sharing_settings& what;

  command& add(command& parent, const char* name, action run,
               const char* help) const {
    auto& cmd = parent.subcommand(name, help);
    cmd.flags_only();
    cmd.on_run([self = *this, run] {
      return static_cast<int>(run(self.tool, self.what));
    });
    return cmd;
  }

  command& of_agent(command& parent, const char* name, action run,
                    const char* help) const {
    auto& cmd = add(parent, name, run, help);
    cmd.argument("AGENT", what.agent, "its id, or the beginning or end of it");
    return cmd;
  }

  command& of_role(command& parent, const char* name, action run,
                   const char* help) const {
    auto& cmd = add(parent, name, run, help);
    cmd.argument("ROLE", what.role, "such as eng/search");
    cmd.flag("--dry-run", what.dry_run,
             "show who would gain and lose, and change nothing");
    return cmd;
  }

  command& with_reservation(command& cmd) const {
    cmd.option("--role", what.role, "the role of the reservation");
    cmd.repeated("--label", what.labels, "KEY=VALUE",
                 "a label of the reservation");
    cmd.option("--from", what.from, "the role whose reservation it refines");
    return cmd;
  }

  void add_roles(command& line) const {
    auto& weight
      = line.subcommand("weight", "Sets a role's share among its siblings.");
    of_role(weight, "set", set_weight, "Sets a weight; the default is 1.")
      .argument("WEIGHT", what.weight, "from 0.001 to 1000000");
    auto& quota
      = line.subcommand("quota", "Sets a role's guarantees and limits.");
    auto& set
      = of_role(quota, "set", set_quota,
                "Sets guarantees, limits or both; the other stays as it is.");
    set.option("--guarantee", what.guarantee,
               "what is kept free for the role, as cpus:8;mem:16384, or none");
    set.option("--limit", what.limit,
               "the most that it may consume, as cpus:32, or none");
    set.flag("--force", what.force,
             "also above the cluster's capacity, or below what it consumes");
    of_role(quota, "remove", remove_quota, "Removes guarantees and limits.");
  }

  void add_reservations(command& line) const {
    add(line, "reservations", show_reservations, "Lists the reservations.")
      .option("--agent", what.agent, "only on this agent");
    auto& make = with_reservation(of_agent(
      line, "reserve", reserve, "Reserves resources of an agent for a role."));
    make.argument("RESOURCES", what.amount, "such as cpus:2;disk:10240");
    with_reservation(
      of_agent(line, "unreserve", unreserve, "Undoes a dynamic reservation."))
      .argument("RESOURCES", what.amount, "such as cpus:2;disk:10240, or all");
  }

  void add_volumes(command& line) const {
    add(line, "volumes", show_volumes,
        "Lists the volumes, with their use and last backup.")
      .option("--agent", what.agent, "only on this agent");
    auto& volume = line.subcommand("volume", "Changes a persistent volume.");
    auto& create = with_reservation(of_agent(
      volume, "create", create_volume,
      "Makes a volume of reserved disk, or with --driver an external one."));
    auto& resize
      = of_agent(volume, "resize", resize_volume,
                 "Grows a volume, or shrinks one that is not in use.");
    auto& destroy
      = of_agent(volume, "destroy", destroy_volume,
                 "Deletes a volume and its data; the disk stays reserved.");
    for (auto* cmd : {&create, &resize, &destroy})
      cmd->argument("ID", what.volume, "the volume's id", cmd == &resize);
    for (auto* cmd : {&create, &resize})
      cmd->option("--size", what.size, "its size; MiB without a unit");
    for (auto* cmd : {&resize, &destroy})
      cmd->option("--role", what.role, "its role, if several have this id");
    create.option("--path", what.path, "where tasks find it in their sandbox");
    create.option(
      "--disk", what.disk,
      "the root of its mount or path disk; a mount disk needs no --size");
    create.flag("--shared", what.shared, "several tasks may use it at once");
    add_move(volume);
    add_driver_forms(create, destroy, tool, what);
    auto& retained
      = add(volume, "retained", show_retained,
            "Lists the deleted and replaced data that agents still keep.");
    auto& purge = add(volume, "purge", purge_retained,
                      "Deletes the data of retained volumes for good.");
    retained.argument("ROLE", what.role, "only this role and those below it",
                      false);
    purge.argument("ROLE", what.role, "as `volume retained` shows it");
    purge.argument("NAME", what.volume,
                   "as `volume retained` shows it, or all");
    add_backup_commands(volume, tool);
    add_repository_commands(line, tool);
  }

  void add_move(command& volume) const {
    auto& move = add(volume, "move", move_volume,
                     "Moves a volume to another agent, with the apps on it.");
    move.argument("APP|VOLUME", what.volume, "an app's id, or a volume's");
    move.option("--to", what.agent, "the agent; by default, any that suits");
    move.option("--role", what.role, "its role, if several have this id");
    move.flag("--cancel", what.cancel, "undo a move that has not switched yet");
    move.flag("--dry-run", what.dry_run, "show the target, and change nothing");
  }

  void add_maintenance(command& line) const {
    auto& drain = of_agent(
      line, "drain", drain_agent,
      "Moves or kills the tasks of an agent, and stops offering it.");
    drain.flag("--wait", what.wait, "wait until no task is left");
    drain.option("--wait-timeout", what.wait_timeout,
                 "stop waiting after this long; the drain goes on");
    drain.option("--deadline", what.deadline,
                 "kill what has not moved or finished by then");
    drain.option("--max-grace", what.max_grace,
                 "the longest grace period of a task that the drain kills");
    drain.flag("--move-volumes", what.move_volumes,
               "move its volumes too; their apps run during the copy");
    drain.flag("--mark-gone", what.mark_gone,
               "then write the agent off, with its volumes");
    auto& deactivate
      = of_agent(line, "deactivate", deactivate_agent,
                 "Stops offering an agent; its tasks keep running.");
    for (auto* cmd : {&drain, &deactivate})
      cmd->flag("--dry-run", what.dry_run,
                "show what would be affected, and change nothing");
    of_agent(line, "reactivate", reactivate_agent,
             "Offers an agent again, and cancels its drain.");
  }
};

} // namespace

void add_sharing_commands(command& line, const tool_settings& tool,
                          sharing_settings& what) {
  const sharing_builder builder{tool, what};
  builder.add_roles(line);
  builder.add_reservations(line);
  builder.add_volumes(line);
  builder.add_maintenance(line);
}

tool_exit request_change(const tool_settings& tool, cluster_client& cluster,
                         session::ToolRequest request,
                         const std::string& done) {
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return report(answer.error());
  if (answer->has_forecast())
    return tool.json()
             ? print_json(answer->forecast())
             : print_text(view_of(answer->forecast(), style_of(tool)));
  return tool.json() ? print_json(answer->done())
                     : print_text(printable(done) + "\n");
}

} // namespace agora
