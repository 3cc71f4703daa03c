// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/cluster_node.hpp"

#include "runtime/messaging/public_host.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/node/local_users.hpp"
#include "runtime/process/user_lookup.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agorad/child.hpp"
#include "tools/agorad/work_directory.hpp"

namespace agora {

node_address cluster_node_settings::advertised_at(uint16_t port) const {
  return advertise.value_or(node_address{public_host(listens_at().host), port});
}

void add_cluster_node_options(command& cmd, cluster_node_settings& settings,
                              const std::string& kind,
                              const std::string& contents,
                              const std::string& peers) {
  cmd.option("--work-dir", settings.work_dir, "directory for " + contents);
  cmd.option("--listen", settings.listen,
             "address for " + peers + "; by default "
               + to_string(settings.listen_by_default)
               + "; port 0: the one of the last time, or any");
  cmd.option("--advertise", settings.advertise,
             "address under which others reach this " + kind
               + ", if it differs");
  cmd.flag("--insecure-listen", settings.insecure_listen,
           "allow an address that other machines reach, without security");
  add_allow_user_option(cmd, settings.allowed_users);
  cmd.option("--end-with-parent", settings.end_with_parent,
             "the process that started this one, by its id: end when it ends");
}

std::filesystem::path work_dir_of(const cluster_node_settings& settings,
                                  const std::string& kind) {
  return settings.work_dir.empty() ? default_work_dir(kind) : settings.work_dir;
}

status check_listen_host(const cluster_node_settings& settings,
                         const std::string& host) {
  return settings.security.is_closed()
           ? status{}
           : check_listen_host(host, settings.insecure_listen);
}

status restrict_local_users(const cluster_node_settings& settings) {
  if (settings.insecure_listen)
    return {};
  auto users = settings.allowed_users;
  // The packages run the nodes of one machine under these accounts, and root.
  for (const auto* account : {"agora", "agora-discovery"})
    if (look_up_user(account))
      users.emplace_back(account);
  return serve_only_users(users);
}

int run_cluster_node(const cluster_node_settings& settings,
                     const std::string& kind, const start_cluster_node& start) {
  auto daemon = settings.node;
  daemon.reopens_log = true;
  return run_node(
    daemon,
    [&](caf::actor_system& system,
        node_control& control) -> result<running_node> {
      if (settings.end_with_parent != 0
          && !end_with_parent(settings.end_with_parent))
        return fail(errc::shutting_down, "the parent has ended already");
      const auto& [host, asked_port] = settings.listens_at();
      if (auto err = check_listen_host(settings, host))
        return err;
      // In a secure cluster, discovery may check tokens on a plain port.
      auto checks_tokens = kind == "discovery" && uses_tls();
      if (auto err = checks_tokens ? status{} : restrict_local_users(settings))
        return err;
      auto work_dir = make_work_directory(work_dir_of(settings, kind));
      if (!work_dir)
        return work_dir.error();
      if (settings.security.secure)
        restrict_work_directory(*work_dir);
      auto listener = take_port(*work_dir, host, asked_port, tcp_listen);
      if (!listener)
        return listener.error();
      return start(*work_dir, std::move(*listener), system, control);
    });
}

} // namespace agora
