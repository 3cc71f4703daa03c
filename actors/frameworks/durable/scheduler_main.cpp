// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/durable/cluster_link.hpp"
#include "actors/frameworks/durable/durable_api.hpp"
#include "actors/frameworks/durable/durable_host.hpp"
#include "actors/frameworks/kit/scheduler_server.hpp"
#include "actors/security/secure_server.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/messaging/public_host.hpp"
#include "runtime/messaging/seen_masters.hpp"
#include "runtime/node/local_users.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>

namespace agora::durable {

namespace {

struct program_settings {
  node_settings node;
  framework_options cluster;
  server_flags security;
  std::string name;
  std::string role = "*";
  std::optional<listen_address> listen;
  std::optional<node_address> advertise;
  bool insecure_listen = false;
  std::vector<std::string> allowed_users;
  uint32_t state_keys = state_limits{}.keys;
  byte_size state_bytes{state_limits{}.bytes};
};

void add_program_options(command& cmd, program_settings& settings) {
  cmd.option("--master", settings.cluster.masters,
             "masters of the cluster, HOST:PORT[,HOST:PORT...]");
  cmd.option("--name", settings.name,
             "name of the framework; a second process with it stands by");
  cmd.option("--role", settings.role,
             "role of its tasks and of its clients' tokens");
  cmd.option("--listen", settings.listen,
             "address of the HTTP API; by default 127.0.0.1:8090, or "
             "HOST:PORT0 under a parent");
  cmd.option("--advertise", settings.advertise,
             "address under which others reach the API, if it differs");
  cmd.flag("--insecure-listen", settings.insecure_listen,
           "allow an address that other machines reach, without security");
  add_allow_user_option(cmd, settings.allowed_users);
  cmd.option("--state-keys", settings.state_keys,
             "keys and tasks to store at most; no more than the masters allow");
  cmd.option("--state-limit", settings.state_bytes, "the same for their size");
  add_client_security_options(cmd, settings.security);
  add_node_options(cmd, settings.node);
}

/// Adds what the environment says, and checks the result.
status complete_settings(program_settings& settings) {
  if (!is_token(settings.name, "._-", 200))
    return fail(errc::invalid_config,
                "--name: use up to 200 letters, digits, '.', '_' and '-'");
  if (settings.state_keys == 0 || settings.state_bytes.bytes == 0)
    return fail(errc::invalid_config,
                "--state-keys and --state-limit must not be 0");
  if (auto bad = check_role_path(settings.role); bad && settings.role != "*")
    return fail(errc::invalid_config, "--role: " + text_of(bad));
  if (auto bad = read_managed_environment(settings.cluster))
    return bad;
  if (const auto& managed = settings.cluster.driver.managed) {
    if (settings.role != "*" && settings.role != managed->role)
      return fail(errc::invalid_config,
                  "--role: a managed framework has the role of its definition");
    settings.role = managed->role;
    auto address
      = settings.listen ? *settings.listen : kit::managed_listen_address();
    if (!address)
      return address.error();
    settings.listen = *address;
  }
  return use_client_credentials(settings.security);
}

result<running_node> start_program(const framework& what,
                                   program_settings settings,
                                   caf::actor_system& system,
                                   node_control& control) {
  auto bad = complete_settings(settings);
  auto routes = durable_machine{what, settings.role, 0}.user().routes();
  if (!bad)
    bad = check_routes(routes);
  auto listen = settings.listen.value_or(listen_address{{"127.0.0.1", 8090}});
  if (!bad && !uses_tls())
    bad = check_listen_host(listen.host, settings.insecure_listen);
  if (!bad && !settings.insecure_listen)
    bad = serve_only_users(settings.allowed_users);
  if (bad)
    return bad;
  auto listener = tcp_listen(listen.host, listen.port);
  if (!listener)
    return listener.error();
  auto address = settings.advertise.value_or(
    node_address{public_host(listen.host), listener->port});
  track_masters(settings.cluster.masters);
  auto security = secure_server(
    settings.security, address.host, settings.cluster.masters, system,
    std::ranges::any_of(routes, &route::is_for_projects));
  if (!security)
    return security.error();
  kit::node_description node{
    settings.name,       to_string(address),
    what.name,           {},
    guard_of(*security), settings.role == "*" ? "" : settings.role};
  const auto& managed = settings.cluster.driver.managed;
  node.is_child_of_root
    = managed && managed->path.find('/') == std::string::npos;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets a variable.
  const auto* apps_token = std::getenv("AGORA_APPS_TOKEN");
  auto host = durable_host_options(
    what, node, {settings.state_keys, settings.state_bytes.bytes},
    make_cluster_link(
      system, settings.cluster.masters,
      std::string{trim_blanks(apps_token != nullptr ? apps_token : "")}));
  auto stop
    = kit::serve_scheduler(system, control, settings.cluster, std::move(host),
                           *listener, listen.host, {}, open_prefix_of(routes));
  if (!stop)
    return stop.error();
  logfmt::info("scheduler up url={} name={}", node.url(), node.name);
  running_node running;
  running.shut_down
    = [security = std::move(*security), stop = std::move(*stop)]() mutable {
        security.reset();
        stop();
      };
  return running;
}

} // namespace

int scheduler_main(int argc, char** argv, const framework& what) {
  program_settings settings;
  settings.name = settings.node.program = what.name;
  settings.node.reopens_log = true;
  settings.node.connections
    = static_cast<uint32_t>(http_server_options{}.connections);
  command_line line{what.name, what.help};
  add_program_options(line, settings);
  line.on_run([&] {
    return run_node(settings.node,
                    std::bind_front(start_program, what, settings));
  });
  return line.run(argc, argv);
}

} // namespace agora::durable
