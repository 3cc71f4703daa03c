// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/services/services_node.hpp"

#include "actors/frameworks/job/job_host.hpp"
#include "actors/frameworks/kit/request_memory.hpp"
#include "actors/frameworks/kit/scheduler_server.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/service_host.hpp"
#include "actors/scheduler/framework_program.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/words.hpp"
#include "runtime/messaging/seen_masters.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/node/local_users.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/validation/network_options.hpp"
#include "tools/agorad/child.hpp"
#include "tools/agorad/security/secure_start.hpp"
#include "tools/agorad/services/acme_orders.hpp"
#include "tools/agorad/services/host_directory.hpp"
#include "tools/agorad/services/obstacle_finder.hpp"
#include "tools/agorad/services/retained_poll.hpp"
#include "tools/agorad/software.hpp"

#include <caf/actor_system.hpp>

namespace agora {

namespace {

status check_services_settings(const services_node_settings& settings) {
  constexpr size_t name_bytes = 200;
  const auto& name = settings.name;
  if (name.empty() || name.size() > name_bytes
      || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz"
                                "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-")
           != std::string::npos)
    return fail(errc::invalid_config,
                "--name: use up to 200 letters, digits, '.', '_' and '-'");
  const auto& common = settings.common;
  if (common.end_with_parent != 0 && !end_with_parent(common.end_with_parent))
    return fail(errc::shutting_down, "the parent has ended already");
  if (uses_tls())
    return {};
  auto bad = check_listen_host(common, common.listens_at().host);
  return bad ? bad : restrict_local_users(common);
}

/// A managed scheduler is named by its path, and listens on its task's port.
status apply_parent(const framework_options& framework,
                    services_node_settings& settings) {
  if (!framework.driver.managed)
    return {};
  if (settings.is_root)
    return fail(errc::invalid_config,
                "--root: a managed framework cannot be a root");
  settings.masters = framework.masters;
  settings.name = service::framework_name_of(framework.driver.managed->path);
  if (settings.common.listen)
    return {};
  auto address = kit::managed_listen_address();
  if (!address)
    return address.error();
  settings.common.listen = *address;
  return {};
}

result<service::service_scope> scope_of(const services_node_settings& settings,
                                        const framework_options& framework) {
  service::service_scope scope{.is_root = settings.is_root,
                               .checks_tenants = uses_tls()};
  if (const auto& managed = framework.driver.managed) {
    scope.path = managed->path;
    scope.role = managed->role;
    // Any other port may be someone else's.
    scope.service_ports = ranges{};
  }
  if (!settings.service_ports.empty()) {
    auto ports = service::parse_service_ports(settings.service_ports);
    if (!ports)
      return fail(errc::invalid_config,
                  "--service-ports: " + text_of(ports.error()));
    scope.service_ports = std::move(*ports);
  }
  scope.default_network = settings.default_network;
  if (auto bad = check_network_name(scope.default_network);
      bad && !scope.default_network.empty())
    return fail(errc::invalid_config, "--default-network: " + text_of(bad));
  std::error_code ignored;
  auto program = settings.tenant_program.empty()
                   ? std::filesystem::read_symlink("/proc/self/exe", ignored)
                   : settings.tenant_program;
  scope.tenant_command
    = {program.string(), "services", "--drain-timeout",
       std::to_string(settings.drain_timeout.count()) + "ms"};
  if (settings.common.insecure_listen)
    scope.tenant_command.emplace_back("--insecure-listen");
  if (!uses_tls()) {
    auto users = with_sudo_user(settings.common.allowed_users);
    // A child may run as another user, and must still serve its parent.
    if (::geteuid() != 0)
      users.push_back(std::to_string(::geteuid()));
    scope.allowed_users = join_words(users);
  }
  return scope;
}

std::shared_ptr<const kit::companion_options> job_companion(
  caf::actor_system& system, const std::vector<node_address>& masters,
  const kit::node_description& node, const service::service_scope& scope) {
  auto spawn = [&system, masters](driver_options driver,
                                  scheduler_factory scheduler) {
    framework_options framework;
    framework.driver = std::move(driver);
    framework.masters = masters;
    return spawn_framework(system, std::move(framework), std::move(scheduler));
  };
  auto host = jobs::job_host_options(
    node, {scope.path, scope.role, scope.default_network});
  return std::make_shared<const kit::companion_options>(
    kit::companion_options{"jobs", std::move(host), spawn});
}

result<running_node> start_services(services_node_settings settings,
                                    caf::actor_system& system,
                                    node_control& control) {
  framework_options framework;
  auto failed = use_client_credentials(settings.common.security);
  if (!failed)
    failed = read_managed_environment(framework);
  if (!failed)
    failed = apply_parent(framework, settings);
  auto scope = failed ? failed : scope_of(settings, framework);
  if (!scope)
    return scope.error();
  if (auto bad = check_services_settings(settings))
    return bad;
  const auto& listen = settings.common.listens_at();
  auto listener = tcp_listen(listen.host, listen.port);
  if (!listener && settings.any_port_if_taken)
    listener = tcp_listen(listen.host, 0);
  if (!listener)
    return listener.error();
  auto advertised = settings.common.advertised_at(listener->port);
  kit::node_description node{
    settings.name, to_string(advertised), software_name("agorad"), {}};
  for (const auto& master : settings.masters)
    node.masters += (node.masters.empty() ? "" : ",") + to_string(master);
  track_masters(settings.masters, settings.masters_file);
  auto security = secure_server(settings.common.security, advertised.host,
                                settings.masters, system, true);
  if (!security)
    return security.error();
  const auto& managed = framework.driver.managed;
  node.guard = guard_of(*security);
  node.role = managed ? managed->role : "";
  framework.masters = settings.masters;
  auto credentials = process_credentials();
  auto masters = std::make_shared<master_link>(
    system, settings.masters, credentials ? *credentials : nullptr);
  auto obstacles = std::make_shared<obstacle_finder>(masters->actor());
  auto host = service::service_host_options(
    node, *scope, settings.drain_timeout,
    {spawn_host_directory(system, masters->actor()),
     std::bind_front(&obstacle_finder::find, obstacles),
     poll_retained(masters, node.role)});
  host.companion = job_companion(system, settings.masters, node, *scope);
  // Without security, an agent may not enforce the limit.
  auto is_limited = framework.driver.managed && uses_tls();
  auto started = kit::serve_scheduler(
    system, control, framework, std::move(host), *listener, listen.host,
    is_limited ? kit::scheduler_memory() : std::nullopt);
  if (!started)
    return started.error();
  logfmt::info("services up listen={} name={}",
               to_string(node_address{listen.host, listener->port}),
               settings.name);
  owned_actor orders;
  if (settings.is_root && *security)
    orders = https::spawn_orders(system,
                                 lego_orders((*security)->masters()->actor()));
  running_node running;
  running.shut_down
    = [obstacles, masters, orders, security = std::move(*security),
       stop = std::move(*started)]() mutable {
        orders.reset();
        masters.reset();
        security.reset();
        stop();
        obstacles.reset();
      };
  return running;
}

} // namespace

void add_services_options(command& cmd, services_node_settings& settings) {
  auto& common = settings.common;
  cmd.option("--master", settings.masters,
             "masters of the cluster, HOST:PORT[,HOST:PORT...]");
  cmd.option("--masters-file", settings.masters_file,
             "file in which to remember the current masters, for a restart "
             "after those of --master are gone");
  cmd.option("--name", settings.name,
             "name of the framework; of the processes with one name, one is "
             "active and the others stand by");
  cmd.flag("--root", settings.is_root,
           "run tenants and other frameworks, and keep the catalog and the "
           "metrics of the whole cluster");
  cmd.option(
    "--tenant-program", settings.tenant_program,
    "path of agorad on the agents, for new tenants; by default this program's");
  cmd.option("--service-ports", settings.service_ports,
             "the only service ports to use, as 12000-12999,80; by default "
             "any, chosen from 10000-29999");
  cmd.option("--default-network", settings.default_network,
             "the named network of definitions that give no name");
  cmd.option("--listen", common.listen,
             "address of the HTTP API; by default "
               + to_string(common.listen_by_default) + "; port 0: any");
  cmd.flag("--any-port-if-taken", settings.any_port_if_taken,
           "listen on a free port if that of --listen is taken");
  cmd.option("--drain-timeout", settings.drain_timeout,
             "how long the kill of an instance waits for the balancers to "
             "drain it; 0s: not at all");
  cmd.option("--advertise", common.advertise,
             "address under which others reach the API, if it differs");
  cmd.flag("--insecure-listen", common.insecure_listen,
           "allow an address that other machines reach, without security");
  add_allow_user_option(cmd, common.allowed_users);
  cmd.option("--end-with-parent", common.end_with_parent,
             "the process that started this one, by its id: end when it ends");
  add_client_security_options(cmd, common.security);
  add_node_options(cmd, common.node);
  cmd.accept_config_file();
}

int run_services_node(services_node_settings settings) {
  auto& node = settings.common.node;
  node.program = "agorad services";
  node.reopens_log = true;
  node.connections = static_cast<uint32_t>(http_server_options{}.connections);
  return run_node(node, [&](caf::actor_system& system, node_control& control) {
    return start_services(settings, system, control);
  });
}

} // namespace agora
