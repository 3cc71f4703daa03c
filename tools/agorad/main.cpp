// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/drill_worker.hpp"
#include "runtime/contract/program_build.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/node/command_state.hpp"
#include "tools/agora/commands/compose/upload_sender.hpp"
#include "tools/agorad/agent_node.hpp"
#include "tools/agorad/discovery/discovery_node.hpp"
#include "tools/agorad/agent/isolation_flags.hpp"
#include "tools/agorad/local_cluster.hpp"
#include "tools/agorad/check/machine_check.hpp"
#include "tools/agorad/master_node.hpp"
#include "tools/agorad/restore.hpp"
#include "tools/agorad/services/services_node.hpp"
#include "tools/agorad/setup/network_setup.hpp"
#include "tools/agorad/setup/setup_command.hpp"
#include "tools/agorad/software.hpp"
#include "tools/version/version.hpp"

#include <cstdio>

int main(int argc, char** argv) {
  using namespace agora;
  if (argc == 2 && argv[1] == web::drill_worker_flag)
    return web::run_drill_worker();
  own_software() = dated_version("agorad");
  if (argc == 4 && argv[1] == uploads::sender_flag)
    return compose::send_upload(argv[2], argv[3]);
  command_line line{"agorad", "Runs a node of an Agora cluster."};

  setup::setup_settings machine;
  machine.arguments = {argv, argv + argc};
  setup::add_setup_commands(line, machine);

  master_node_settings master;
  auto& master_command
    = line.subcommand("master", "Runs a master: it knows the cluster's agents, "
                                "frameworks and tasks, and makes offers.");
  add_master_options(master_command, master);
  master_command.on_run([&] {
    master.common.flags = master_command.values();
    return run_master_node(master);
  });

  agent_node_settings agent;
  auto& agent_command
    = line.subcommand("agent", "Runs an agent: it offers what its machine has, "
                               "and runs tasks.");
  add_agent_options(agent_command, agent);
  agent_command.on_run([&] {
    agent.common.flags = agent_command.values();
    return run_agent_node(agent);
  });

  agent_node_settings stopper;
  stopper.stops_tasks = true;
  auto& stop_command = line.subcommand(
    "stop-tasks", "Stops the tasks of an agent that is not running, before its "
                  "machine shuts down. Takes the agent's settings.");
  add_agent_options(stop_command, stopper);
  stop_command.on_run([&] {
    stopper.common.flags = stop_command.values();
    return run_agent_node(stopper);
  });

  services_node_settings services;
  auto& services_command
    = line.subcommand("services", "Runs the service framework: it keeps apps "
                                  "running, and serves Marathon's API.");
  add_services_options(services_command, services);
  services_command.on_run([&] {
    return run_services_node(services);
  });

  discovery_node_settings discovery;
  auto& discovery_command = line.subcommand(
    "discovery", "Runs service discovery: it keeps HAProxy, "
                 "nginx, etcd and DNS in sync with ready instances.");
  add_discovery_options(discovery_command, discovery);
  discovery_command.on_run([&] {
    return run_discovery_node(discovery);
  });

  local_settings local;
  auto& local_command
    = line.subcommand("local", "Runs a whole cluster on this machine, one "
                               "process a node, and starts again what dies.");
  add_local_options(local_command, local);
  local_command.on_run([&] {
    auto clean_up = [&](const std::filesystem::path& work_dir) {
      remove_containers(work_dir, local.agent_settings);
    };
    return run_local_cluster(local, clean_up, setup::enable_local_network);
  });

  machine_check_settings check;
  auto& check_command = line.subcommand(
    "check", "Says what an agent with these settings can do on this machine, "
             "what it lacks, and the remedy.");
  add_check_options(check_command, check);
  check_command.on_run([&] {
    return run_machine_check(check);
  });

  restore_settings restore;
  auto& restore_command = line.subcommand(
    "restore", "Makes a master's data directory out of a backup: a cluster "
               "with this one master, which others are added to.");
  add_restore_options(restore_command, restore);
  restore_command.on_run([&] {
    return run_restore(restore);
  });

  add_completion_command(line);
  line.version(full_version("agorad"));
  line.subcommand("version", "Prints the version.").on_run([] {
    std::puts(software_name("agorad").c_str());
    return 0;
  });
  return line.run(argc, argv);
}
