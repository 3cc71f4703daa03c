// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/tool_commands.hpp"

#include "tools/agora/commands/access/certificate_commands.hpp"
#include "tools/agora/commands/access/notify_commands.hpp"
#include "tools/agora/commands/access/rotation_commands.hpp"
#include "tools/agora/commands/actors/actors_commands.hpp"
#include "tools/agora/commands/change_commands.hpp"
#include "tools/agora/commands/advise/advise_command.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/container/console_command.hpp"
#include "tools/agora/commands/demand_commands.hpp"
#include "tools/agora/commands/doctor/runtime_command.hpp"
#include "tools/agora/commands/import_command.hpp"
#include "tools/agora/commands/logs/logs_command.hpp"
#include "tools/agora/commands/master_commands.hpp"
#include "tools/agora/commands/network_commands.hpp"
#include "tools/agora/commands/new_command.hpp"
#include "tools/agora/commands/schema/schema_command.hpp"
#include "tools/agora/commands/site/site_commands.hpp"
#include "tools/agora/commands/state_commands.hpp"
#include "tools/agora/commands/upload_command.hpp"
#include "tools/agora/commands/history_commands.hpp"
#include "tools/agora/commands/doctor/doctor_command.hpp"
#include "tools/agora/commands/doctor/drill_command.hpp"

namespace agora {

namespace {

// Has `cmd` run `action`, which returns a tool_exit.
template <class Action>
void act(command& cmd, Action action) {
  cmd.on_run([action] {
    return static_cast<int>(action());
  });
}

} // namespace

tool_commands::tool_commands() {
  add_guide();
  line.option("--master", named_masters,
              "the cluster: https://NAME, HOST:5050, or its masters as "
              "HOST:PORT[,HOST:PORT...]");
  line.choice("-o,--output", settings.output, {"table", "wide", "json"},
              "wide: with all columns and whole ids");
  line.choice("--color", settings.color, {"auto", "always", "never"},
              "colours; auto: on a terminal unless NO_COLOR is set");
  line.option("--timeout", settings.timeout, "for an answer of the master");
  line.option("--tenant", settings.tenant,
              "the tenant whose apps, jobs, frameworks and tasks are meant");
  line.option("--ca-file", settings.ca_file, "ca.pem of a secure cluster");
  line.option("--token-file", settings.token_file,
              "file with a token, in place of AGORA_TOKEN");
  line.flag("-y,--yes", settings.yes,
            "on a terminal, do not ask before data is destroyed");
  add_inspection();
  add_history_commands(line, settings);
  add_advise_command(line, settings, app);
  add_state();
  add_changes();
  add_sharing_commands(line, settings, sharing);
  add_nesting_commands(line, settings, app, nesting);
  actors_tool::add_actors_commands(line, settings, app);
  add_site_commands(line, settings, app);
  doctor::add_doctor_command(line, settings);
  doctor::add_runtime_command(line, settings);
  doctor::add_drill_command(line, settings);
  add_masters();
  add_log();
  add_backup();
  add_work();
  add_container_commands(line, settings, containers);
  add_access_commands(line, settings, access);
  add_rotation_commands(line, settings);
  add_certificate_commands(line, settings);
  notify::add_notify_commands(line, settings);
  add_import_command(line, settings);
  add_schema_command(line);
  add_new_command(line, settings);
  compose::add_commands(line, settings, app);
  compose::add_project_commands(line, settings, app);
  line.subcommand("version", "Prints the version.").on_run([this] {
    session::ToolVersion version;
    version.set_version(AGORA_VERSION);
    return static_cast<int>(settings.json()
                              ? print_json(version)
                              : print_text("agora " AGORA_VERSION "\n"));
  });
}

void tool_commands::add_inspection() {
  act(line.subcommand("status", "Shows the cluster as a whole."), [this] {
    return show_status(settings);
  });
  auto& agents
    = line.subcommand("agents", "Lists the agents and what is used of them.");
  agents.flags_only();
  agents.flag("-a,--all", ended, "also those that were marked gone");
  act(agents, [this, past = add_past_flags(agents)] {
    if (!past->is_used())
      return show_agents(settings, ended);
    if (ended)
      return report(fail(errc::invalid_config, "--at excludes --all"));
    return show_history(settings, history::Query::AGENTS_AT, *past);
  });

  auto& frameworks
    = line.subcommand("frameworks", "Lists the frameworks and their shares.");
  frameworks.flags_only();
  frameworks.flag("-a,--all", ended, "also those that have ended");
  frameworks.flag("--tree", as_tree,
                  "each below its parent, with what its subtree uses");
  act(frameworks, [this] {
    return show_frameworks(settings, ended, as_tree);
  });

  act(line.subcommand("roles",
                      "Lists the roles, with their shares, weights and quota."),
      [this] {
        return show_roles(settings);
      });
  act(line.subcommand("offers", "Lists the offers that are not answered yet."),
      [this] {
        return show_offers(settings);
      });

  auto& demands = line.subcommand("demands", "Lists what waits for room, and the latest preemptions.");
  demands.flags_only();
  demands.option("--framework", id, "only of this framework");
  act(demands, [this] {
    return show_demands(settings, id);
  });

  auto& list = line.subcommand("tasks", "Lists the tasks.");
  list.flags_only();
  list.flag("-a,--all", tasks.ended, "also those that have ended");
  list.option("--framework", tasks.framework, "only of this framework");
  list.option("--app", tasks.app, "only of this app, job or group");
  list.option("--agent", tasks.agent, "only on this agent");
  list.option("--state", tasks.state, "only in this state: running, failed...");
  act(list, [this, past = add_past_flags(list)] {
    if (!past->is_used())
      return show_tasks(settings, tasks);
    if (tasks.ended || !tasks.state.empty())
      return report(fail(errc::invalid_config, "--at excludes --all and --state"));
    past->words["framework"] = tasks.framework;
    past->words["app"] = tasks.app;
    past->words["agent"] = tasks.agent;
    return show_history(settings, history::Query::TASKS_AT, *past);
  });

  auto& task = line.subcommand("task", "Shows everything about one task.");
  task.argument("ID", id, "its app, job, short name or id");
  act(task, [this] {
    return show_task(settings, id);
  });

  add_logs_command(line, settings, app);

  auto& explain = line.subcommand("explain", "Says what an app, a job or a connection waits for.");
  auto& framework = explain.subcommand(
    "framework", "Says what stands between a framework and an offer.");
  framework.argument("ID", id, "its id, or the beginning or end, or its name");
  act(framework, [this] {
    return explain_offers(settings, id);
  });
  add_app_commands(line, explain, settings, app);
  add_job_commands(line, explain, settings, app, job);
  network::add_network_commands(line, explain, settings);
}

void tool_commands::add_state() {
  auto& state = line.subcommand(
    "state",
    "Lists what a framework has stored for itself, or prints a value.");
  state.flags_only();
  state.argument("FRAMEWORK", id,
                 "its id, or the beginning or end, or its name");
  state.argument("KEY", key, "print what this key holds, byte for byte", false);
  state.option("--prefix", prefix, "only keys that begin with this");
  act(state, [this] {
    if (key.empty())
      return show_state(settings, id, prefix);
    if (!prefix.empty())
      return report(
        fail(errc::invalid_config, "--prefix is for lists; a KEY is whole"));
    return show_state_value(settings, id, key);
  });
}

void tool_commands::add_changes() {
  auto& kill = line.subcommand("kill", "Kills a task.");
  kill.argument("ID", id, "its app, job, short name or id");
  act(kill, [this] {
    return kill_task(settings, id);
  });

  auto& teardown = line.subcommand(
    "teardown", "Ends a framework and all of its tasks, for good.");
  teardown.argument("FRAMEWORK", id,
                    "its id, or the beginning or end, or its name");
  teardown.flags_only();
  teardown.flag("-r,--recursive", nesting.recursive,
                "also the frameworks that it runs");
  act(teardown, [this] {
    return teardown_framework(settings, id, nesting.recursive);
  });

  auto& gone = line.subcommand(
    "gone", "Writes an agent off, and all of its tasks, for good.");
  gone.flags_only();
  gone.argument("AGENT", id, "its id, or the beginning or end of it");
  gone.flag("--force", force, "also if it is attached and does its work");
  gone.flag("--dry-run", sharing.dry_run, "only name the data that is lost");
  act(gone, [this] {
    return mark_agent_gone(settings, id, force, sharing.dry_run);
  });

  auto& orphans = line.subcommand(
    "orphans", "Lists tasks that are newer than a restored backup.");
  act(orphans, [this] {
    return show_orphans(settings);
  });
  act(orphans.subcommand("list", "Lists them."), [this] {
    return show_orphans(settings);
  });
  auto& adopt = orphans.subcommand("adopt", "Gives one back to its framework.");
  adopt.argument("ID", id, "the task's id, or the beginning or end of it");
  act(adopt, [this] {
    return resolve_orphan(settings, id, session::ResolveOrphan::ADOPT);
  });
  act(orphans.subcommand("confirm",
                         "Says that no missing machine runs any, so that "
                         "at-most-one and resident apps may launch."),
      [this] {
        return confirm_restore(settings);
      });
  auto& end = orphans.subcommand("kill", "Kills one.");
  end.argument("ID", id, "the task's id, or the beginning or end of it");
  act(end, [this] {
    return resolve_orphan(settings, id, session::ResolveOrphan::KILL);
  });
}

void tool_commands::add_masters() {
  auto& masters = line.subcommand(
    "masters", "Lists the masters: who leads, and how far each has got.");
  act(masters, [this] {
    return show_masters(settings);
  });
  act(masters.subcommand("list", "Lists them."), [this] {
    return show_masters(settings);
  });
  auto& add = masters.subcommand(
    "add", "Takes one in that was started with an empty directory.");
  add.argument("MEMBER", where, "its number and its address: ID=HOST:PORT");
  act(add, [this] {
    return add_master(settings, where);
  });
  auto& remove = masters.subcommand("remove", "Takes one out, for good.");
  remove.argument("ID", number, "its number");
  act(remove, [this] {
    return remove_master(settings, number);
  });
  auto& transfer = masters.subcommand("transfer", "Lets another one lead.");
  transfer.argument("ID", number, "its number");
  act(transfer, [this] {
    return transfer_leadership(settings, number);
  });
}

void tool_commands::add_log() {
  auto& all = line.subcommand(
    "log", "Looks at the cluster's log, of which each master has a copy.");
  auto add = [&](const char* name, const char* help) -> command& {
    auto& one = all.subcommand(name, help);
    one.flags_only();
    one.repeated("--data", log.directories, "DIR",
                 "read the data directory of a master that does not run, and "
                 "ask nobody");
    return one;
  };
  act(add("status", "Shows how far each copy has got."), [this] {
    return show_log_status(settings, log);
  });
  auto& show = add("show", "Shows entries, the last 20 if none are named.");
  show.option("--from", log.from, "the first one");
  show.option("--to", log.to, "the last one");
  act(show, [this] {
    return show_log_entries(settings, log);
  });
  act(add("verify", "Checks that the copies are sound and agree."), [this] {
    return verify_log(settings, log);
  });
  auto& snapshot = all.subcommand(
    "snapshot", "Lets the stored state stand for all entries but the last.");
  snapshot.flags_only();
  snapshot.option("--keep", log.keep, "so many entries stay");
  snapshot.repeated("--id", log.masters, "ID",
                    "only of the master with this number; all if none is "
                    "named");
  act(snapshot, [this] {
    return compact_log(settings, log);
  });
}

void tool_commands::add_backup() {
  auto& cmd = line.subcommand(
    "backup", "Copies the cluster's state into a file or a repository, for "
              "'agorad restore' or 'agorad init --restore'.");
  cmd.flags_only();
  cmd.argument("FILE", backup.file, "where it is to be", false);
  cmd.option("--to", backup.to,
             "in place of FILE: a name from `agora repository add`. It gets a "
             "backup now, and scheduled ones from now on");
  cmd.option("--role", backup.role, "the role of that repository");
  cmd.flag("--local-only", backup.is_local_only,
           "send no more scheduled backups to a repository");
  cmd.flag("--force", backup.force, "replace FILE if it exists");
  cmd.option("--from", backup.from,
             "number of the master to read from, which may lack the newest; "
             "0: the one that leads");
  act(cmd, [this] {
    return run_backup_command(settings, backup);
  });
}

void tool_commands::add_work_options(command& cmd, work_settings& into) {
  cmd.flags_only();
  cmd.option("--cpus", into.cpus, "cpus of each task");
  cmd.option(
    "--mem", into.mem,
    "memory limit of each task, MiB without a unit; if unset, 32 MiB are "
    "requested, and enforced only in a tenant or on a strict agent");
  cmd.option("--gpus", into.gpus, "whole GPUs of each task");
  cmd.flag("--preemptible", into.preemptible, "use idle guarantees too, and yield when other work needs the room");
  cmd.option("--priority", into.priority, "from -1000 to 1000; within a role, higher ones start first and displace lower preemptible ones");
  cmd.flag("--dry-run", into.dry_run, "show whether it fits and what it would preempt, and run nothing");
  cmd.option("--role", into.role,
             "the role whose share, quota and reservations the tasks use");
  cmd.option("--user", into.user,
             "Unix user of the tasks; by default your own, or on a secure "
             "cluster the policy's");
  cmd.repeated("--env", into.env, "NAME=VALUE",
               "a variable of each task; NAME alone hands on the tool's own");
}

void tool_commands::add_work() {
  auto& run = line.subcommand(
    "run", "Runs a command in the cluster, and exits as it does.");
  add_work_options(run, work);
  run.option("--name", work.name, "name of the task");
  run.repeated("--secret", work.secrets, "VARIABLE=SECRET",
               "a variable with the value of one of the role's secrets");
  run.option("--gang", work.gang, "run this many copies, all or none, each with its rank and its peers' addresses");
  run.option("--image", work.image,
             "as Docker names it, or oci:PATH[:TAG] or docker-archive:PATH; "
             "--mem defaults to 128MiB");
  run.option("--like", work.like,
             "an app or a job, whose image, variables, secrets and network it gets");
  run.option("--disk", work.disk, "disk limit; MiB without a unit");
  run.option("--cpus-limit", work.cpus_limit,
             "the most cpus it may use; 0: all that are idle");
  run.repeated("-v,--volume", work.volumes, "HOST_PATH:PATH[:ro]",
               "a path of the agent's host, if the agent allows it");
  run.option("--network", work.network,
"host, bridge, cluster, none, or the name of a CNI network; default: bridge with --image, else host");
  run.flag("-i,--interactive", work.interactive, "pass standard input on");
  run.flag("-t,--tty", work.terminal, "give it a terminal");
  run.rest("CMD...", words, "the command; no shell is involved");
  run.on_run([this] {
    return work.like.empty()
             ? run_in_cluster(settings, work, words)
             : run_like_app(settings, app.services, work, words);
  });

  auto& list = line.subcommand("batch", "Runs a list of shell commands.");
  list.argument("FILE", batch.file,
                "one job a line, a command or a JSON object; - for standard "
                "input",
                false);
  add_work_options(list, batch.each);
  list.option("--retries", batch.retries, "how often a failed job runs again");
  list.option("--parallelism", batch.parallelism,
              "jobs at once; 0: as many as the offers hold");
  list.option("--out", batch.output_folder,
              "folder for what the jobs write, as NAME.out and NAME.err");
  list.flag("-q,--quiet", batch.quiet, "print failures only");
  list.flag(
    "--durable", batch.durable,
    "keep the list and its results in the cluster, so that --resume can "
    "go on with it after this process or its machine has died");
  list.option("--resume", batch.resume,
              "framework of a durable batch to go on with, from any machine; "
              "its jobs need no FILE");
  list.on_run([this] {
    return run_batch_in_cluster(settings, batch);
  });
}

} // namespace agora
