// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/setup_command.hpp"

#include "runtime/backup/repository_flags.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/node/node_program.hpp"
#include "tools/agorad/setup/machine_plan.hpp"

#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <csignal>
#include <unistd.h>

namespace agora::setup {

namespace {

using setup_action = status (*)(const setup_settings&);

/// With --foreground, every user could read the token in the process list.
status hide_token_and_join(const setup_settings& settings) {
  for (auto* word : settings.arguments)
    if (word == settings.token)
      std::fill_n(word, settings.token.size(), '*');
  return join_machine(settings);
}

int run_action(const std::string& name, setup_action action,
               setup_settings settings) {
  spdlog::set_level(spdlog::level::off);
  std::signal(SIGPIPE, SIG_IGN);
  // The nodes' users must be able to pass through new directories.
  ::umask(022);
  std::error_code ignored;
  settings.prefix = std::filesystem::absolute(settings.prefix, ignored);
  auto bad = ::geteuid() == 0
               ? action(settings)
               : fail(errc::permission_denied,
                      "run this as root, as with sudo; `agorad local` runs a "
                      "cluster without root");
  if (!bad)
    return 0;
  std::fprintf(stderr, "agorad %s: %s\n", name.c_str(),
               printable(text_of(bad)).c_str());
  return code_of(bad) == errc::invalid_config ? exit_usage : exit_failed;
}

command& add_command(command& line, setup_settings& settings, const char* name,
                     setup_action action, const char* help) {
  auto& cmd = line.subcommand(name, help);
  cmd.flags_only();
  cmd.on_run([&settings, name, action] {
    return run_action(name, action, settings);
  });
  return cmd;
}

void add_machine_options(command& cmd, setup_settings& settings) {
  cmd.option("--address", settings.address,
             "the IP address at which the other machines reach this one, if it "
             "has several, or a new one");
  cmd.flag("--foreground", settings.foreground,
           "run the nodes below this process, in place of systemd");
  cmd.flag("--no-install", settings.no_install,
           "name missing packages, and do not install them");
  for (const auto& kind : node_kinds(true))
    cmd.repeated("--" + kind + "-setting", settings.overrides[kind],
                 "NAME=VALUE", "a line for /etc/agora/" + kind + ".conf");
}

void add_restore_flags(command& cmd, restore_flags& flags) {
  cmd.option(
    "--restore", *flags.source.mutable_url(),
    "bring a cluster back on new machines, from a backup's file or from "
    "the URL of the repository of `agora backup --to`");
  cmd.option("--key-file", flags.key_file,
             "a copy of that cluster's cluster.key");
  cmd.option(
    "--backup", flags.backup,
    "the id of a backup in the repository, or a lineage for its newest");
  cmd.choice("--external-volumes", flags.external_volumes, {"take", "forget"},
             "detach them from the old machines, or leave them alone");
  add_repository_options(cmd, flags.source);
}

} // namespace

void add_setup_commands(command& line, setup_settings& settings) {
  auto& init = add_command(
    line, settings, "init", init_machine,
    "Makes this machine the first server of a secure cluster, with a balancer, "
    "DNS and HTTPS. It prints the commands for other machines.");
  init.option("--name", settings.name,
              "a DNS name under which the balancers serve the API and the web "
              "UI on port 443, also behind NAT");
  init.option("--acme-email", settings.acme["--acme-email"],
              "get certificates for the name and the apps' domains by ACME, "
              "and accept the "
              "CA's terms; without it, the cluster's own CA issues them");
  init.option("--acme-directory", settings.acme["--acme-directory"],
              "the URL of another ACME server than Let's Encrypt");
  init.option("--acme-ca-file", settings.acme["--acme-ca-file"],
              "the CA of that server, if the system does not trust it");
  init.option("--network-range", settings.network_range,
              "addresses for the cluster network; by default 10.216.0.0/13, or "
              "others if a route overlaps those");
  init.flag(
    "--encrypt", settings.encrypt,
    "use WireGuard between machines, also if their addresses are private");
  init.flag("--no-encrypt", settings.no_encrypt,
            "send clear text between machines, also if an address is public");
  init.flag("--no-network", settings.no_network,
            "leave the cluster network off");
  add_restore_flags(init, settings.restore);
  add_machine_options(init, settings);

  auto& join = add_command(
    line, settings, "join", hide_token_and_join,
    "Adds this machine to a cluster, as a worker or as a server.");
  join.argument("TOKEN", settings.token,
                "from `agorad init` or `agora token create --join`; "
                "file://PATH; or - for standard input");
  join.flag("--server", settings.is_server,
            "also run a master, the service framework and a balancer");
  join.option("--master", settings.masters,
              "masters to ask, in place of those that the token names");
  add_machine_options(join, settings);

  auto& leave = add_command(
    line, settings, "leave", remove_machine,
    "Moves this machine's tasks to others, and removes it from its cluster.");
  leave.option("--deadline", settings.deadline,
               "tasks that have not moved or ended by then are killed");
  leave.flag("--force", settings.force,
             "also if it has volumes, or the other machines lack room");
  leave.flag("--offline", settings.offline,
             "only stop the tasks and nodes here, and tell the cluster "
             "nothing; for the last server, or a cluster that is gone");

  for (auto* cmd : {&init, &join, &leave}) {
    cmd->flag("--dry-run", settings.dry_run,
              "show what would be done, and change nothing");
    cmd->option("--prefix", settings.prefix,
                "for trials with --foreground: keep etc and var in this "
                "directory, and run all nodes as root");
  }
}

} // namespace agora::setup
