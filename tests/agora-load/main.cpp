// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/command_line.hpp"
#include "tests/agora-load/cluster/child_program.hpp"
#include "tests/agora-load/emulation/emulate.hpp"
#include "tests/agora-load/log/log_member.hpp"
#include "tests/agora-load/log/log_run.hpp"
#include "tests/agora-load/runs/discovery_run.hpp"
#include "tests/agora-load/runs/history_run.hpp"
#include "tests/agora-load/runs/jobs_run.hpp"
#include "tests/agora-load/runs/runs.hpp"
#include "tests/agora-load/runs/services_run.hpp"
#include "tests/agora-load/runs/tenants_run.hpp"
#include "tools/version/version.hpp"

namespace {

using namespace agora;
using namespace agora::load;

/// The settings that all runs have.
void add_options(command& cmd, load_settings& settings) {
  cmd.flags_only();
  cmd.option("--agents", settings.agents, "how many agents, of 32 cpus each");
  cmd.option("--frameworks", settings.frameworks, "how many frameworks");
  cmd.option("--tasks", settings.tasks, "how many tasks, of 1 cpu each");
  cmd.option("--processes", settings.processes,
             "processes that emulate the agents");
  cmd.option("--connections", settings.connections,
             "connections of each of them to the master");
  cmd.option("--patience", settings.patience,
             "give up when nothing has changed for so long");
}

/// For the runs that measure the kernel at scale.
void add_scale_options(command& cmd, load_settings& settings) {
  add_options(cmd, settings);
  cmd.flag("--connection-per-agent", settings.connection_per_agent,
           "each emulated agent has its own connection to each master");
  cmd.flag("--secure", settings.secure,
           "start the cluster with TLS and authorization");
  cmd.flag("--network", settings.network,
           "enable the cluster network, and have the agents join it");
  cmd.flag("--without-history", settings.without_history, "start the masters with --history-size 0");
  cmd.flag("--pin", settings.pin,
           "run the masters on one core, and the load on another");
}

void add_masters(command& cmd, load_settings& settings) {
  cmd.option("--election-timeout", settings.election_timeout,
             "start the masters with this --election-timeout");
  cmd.option("--masters", settings.own_masters,
             "masters of the cluster that is started");
}

void add_address(command& cmd, load_settings& settings) {
  cmd.option("--master", settings.masters,
             "masters of the cluster, HOST:PORT[,HOST:PORT...]; without it, a "
             "cluster is started in a temporary directory");
}

} // namespace

int main(int argc, char** argv) {
  command_line line{"agora-load",
                    "Loads a cluster with emulated agents and frameworks, and "
                    "prints figures as one line of JSON."};
  line.version(full_version("agora-load"));

  load_settings launch;
  auto& launch_command = line.subcommand(
    "launch", "Launches tasks as fast as the cluster takes them.");
  add_scale_options(launch_command, launch);
  add_address(launch_command, launch);
  add_masters(launch_command, launch);
  launch_command.option("--in-flight", launch.in_flight,
                        "tasks of one framework at once; 0: as many as fit");
  launch_command.flag("--real", launch.real,
                      "real agents and processes instead of emulated ones");
  launch_command.option("--command", launch.command,
                        "what each task runs, for the shell; an emulated one "
                        "ends at once, unless it is `sleep SECONDS`");
  launch_command.flag("--profiled", child_program::is_profiled,
                      "end the processes so that Valgrind writes its counts");
  launch_command.on_run([&] {
    return run_launch(launch);
  });

  load_settings hold;
  hold.agents = 10'000;
  auto& hold_command = line.subcommand(
    "hold", "Holds agents and running tasks; measures the master's memory.");
  add_scale_options(hold_command, hold);
  add_address(hold_command, hold);
  hold_command.option("--idle", hold.idle,
                      "measure the CPU of the idle master for so long");
  hold_command.on_run([&] {
    return run_hold(hold);
  });

  load_settings restart;
  auto& restart_command = line.subcommand(
    "restart", "Kills the master of a cluster of its own while tasks run, and "
               "starts it again.");
  add_scale_options(restart_command, restart);
  restart_command.option("--idle", restart.idle,
                         "wait so long before the kill; TLS connections have "
                         "session tickets after 45s");
  restart_command.on_run([&] {
    return run_restart(restart);
  });

  load_settings failover;
  failover.own_masters = 3;
  // What emulates agents takes the masters' cores, which those of a data centre
  // do not: as few threads as can be.
  failover.processes = 2;
  failover.connections = 1;
  uint32_t rounds = 5;
  auto& failover_command = line.subcommand(
    "failover", "Kills the leading one of the masters of a cluster of its own "
                "while tasks run, again and again.");
  add_scale_options(failover_command, failover);
  add_masters(failover_command, failover);
  failover_command.option("--rounds", rounds, "how often");
  failover_command.on_run([&] {
    return run_failover(failover, rounds);
  });

  load_settings http;
  uint32_t streams = 10'000;
  auto& http_command = line.subcommand(
    "http", "Launches tasks through the Mesos HTTP API, reads the full state, "
            "and holds idle event streams.");
  add_options(http_command, http);
  http_command.flags_only();
  http_command.option("--streams", streams, "how many idle event streams");
  http_command.on_run([&] {
    return run_http(http, streams);
  });

  services_load_settings services;
  auto& services_command = line.subcommand(
    "services", "Deploys many apps with the service framework, changes one, "
                "listens to events, and kills the active scheduler.");
  services_command.flags_only();
  services_command.option("--agents", services.cluster.agents,
                          "how many agents, with room for 128 instances each");
  services_command.option("--apps", services.apps, "how many apps");
  services_command.option("--instances", services.instances, "of each app");
  services_command.option("--subscribers", services.subscribers,
                          "of the event stream");
  services_command.option("--autoscaled", services.autoscaled, "give the apps autoscale, and measure the CPU for so long");
  services_command.option("--drill", services.cluster.racks,
                          "use so many racks, and time a drill without one");
  services_command.on_run([&] {
    return run_services(services);
  });

  jobs_load_settings jobs;
  auto& jobs_command = line.subcommand(
    "jobs", "Runs many scheduled jobs, a chain of real steps and a large "
            "array, and kills the active scheduler.");
  jobs_command.flags_only();
  jobs_command.option("--agents", jobs.cluster.agents,
                      "how many agents, with room for 16 runs each");
  jobs_command.option("--schedules", jobs.schedules, "how many scheduled jobs");
  jobs_command.option("--steps", jobs.steps, "of the chain");
  jobs_command.option("--bursts", jobs.bursts,
                      "how often all schedules are due at once");
  jobs_command.option("--seconds", jobs.seconds,
                      "of each steady load, and of the idle period");
  jobs_command.on_run([&] {
    return run_jobs(jobs);
  });

  tenants_load_settings tenants;
  auto& tenants_command = line.subcommand(
    "tenants", "Creates many tenants with apps below a root, kills their "
               "schedulers, floods one, and nests them.");
  tenants_command.flags_only();
  tenants_command.option("--agents", tenants.cluster.agents,
                         "how many agents, with room for 128 instances each");
  tenants_command.option("--tenants", tenants.tenants, "how many tenants");
  tenants_command.option("--apps", tenants.apps, "of each tenant");
  tenants_command.option("--rounds", tenants.rounds, "of each measurement");
  tenants_command.on_run([&] {
    return run_tenants(tenants);
  });
  discovery_load_settings discovery;
  auto& discovery_command = line.subcommand(
    "discovery", "Starts and stops an instance behind a real HAProxy, among 10 "
                 "services and among many.");
  discovery_command.flags_only();
  discovery_command.option("--services", discovery.services, "how many apps");
  discovery_command.option("--instances", discovery.instances, "of each app");
  discovery_command.option("--rounds", discovery.rounds, "of each measurement");
  discovery_command.option("--service-host", discovery.service_host,
                           "where the service ports listen");
  discovery_command.on_run([&] {
    return run_discovery(discovery);
  });

  add_history_run(line);

  log_load_settings log;
  auto& log_command = line.subcommand(
    "log", "Stores values in a replicated log of its own, whose members are "
           "processes, as fast as it takes them.");
  add_log_options(log_command, log);
  log_command.on_run([&] {
    return run_log(log);
  });

  log_snapshot_settings log_snapshot;
  auto& log_snapshot_command = line.subcommand(
    "log-snapshot", "Sends a large state to a new member of such a log, and "
                    "looks for the longest stall of writes meanwhile.");
  add_log_snapshot_options(log_snapshot_command, log_snapshot);
  log_snapshot_command.on_run([&] {
    return run_log_snapshot(log_snapshot);
  });

  log_catch_up_settings log_catch_up;
  auto& log_catch_up_command = line.subcommand(
    "log-catch-up", "Lets a member of such a log catch up that was away for "
                    "long, and looks for what that costs the others.");
  add_log_catch_up_options(log_catch_up_command, log_catch_up);
  log_catch_up_command.on_run([&] {
    return run_log_catch_up(log_catch_up);
  });

  log_member_settings log_member;
  auto& log_member_command = line.subcommand(
    "log-member", "Used by agora-load itself: a member of such a log.");
  add_log_member_options(log_member_command, log_member);
  log_member_command.on_run([&] {
    return run_log_member(log_member);
  });

  emulate_settings emulate;
  auto& emulate_command = line.subcommand(
    "emulate", "Used by agora-load itself: emulates agents or frameworks as "
               "standard input says.");
  emulate_command.flags_only();
  add_emulate_options(emulate_command, emulate);
  emulate_command.on_run([&] {
    return run_emulate(emulate);
  });
  return line.run(argc, argv);
}
