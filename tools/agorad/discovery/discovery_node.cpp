// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/discovery/discovery_node.hpp"

#include "actors/discovery/catalog/catalog_store.hpp"
#include "actors/discovery/discovery_actor.hpp"
#include "actors/discovery/haproxy/certificate_directory.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/http/runtime_route.hpp"
#include "runtime/messaging/seen_masters.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agorad/discovery/discovery_outputs.hpp"
#include "tools/agorad/node_end.hpp"
#include "tools/agorad/security/secure_start.hpp"
#include "tools/agorad/work_directory.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>

#include <array>
#include <csignal>
#include <unistd.h>

namespace agora {

namespace {

/// The machine's name, and a part of the directory's id: the same after a
/// restart, and another for each process.
std::string default_balancer_name(const std::string& uid) {
  std::array<char, 65> host{};
  ::gethostname(host.data(), host.size() - 1);
  return (is_token(host.data(), "._-", 64) ? host.data() : "discovery")
         + ("-" + uid.substr(0, 6));
}

result<discovery::discovery_options>
read_discovery_options(const discovery_node_settings& settings) {
  if (auto bad = check_output_settings(settings))
    return bad;
  if (!settings.name.empty() && !is_token(settings.name, "._-", 100))
    return fail(errc::invalid_config,
                "--name: use up to 100 letters, digits, '.', '_' and '-'");
  discovery::discovery_options options;
  for (const auto& text : settings.services) {
    if (text == "auto" && settings.masters.empty())
      return fail(errc::invalid_config, "--services auto needs --master");
    auto urls = text == "auto" ? std::vector<std::string>{}
                               : read_urls("--services", text);
    if (!urls)
      return urls.error();
    options.sources.push_back(
      std::make_shared<discovery::scheduler_urls>(std::move(*urls)));
  }
  options.masters = settings.masters;
  options.routing = {split_words(settings.groups, ", "), settings.route_by_id};
  options.routing.serves_loopback = settings.loopback_ports;
  if (!settings.certificates.empty())
    options.routing.certificates
      = discovery::read_certificate_directory(settings.certificates);
  options.unregisters_at_exit = settings.haproxy_socket.empty()
                                && settings.nginx_socket.empty()
                                && settings.etcd.empty();
  *options.keeps_proxies = settings.keep_proxies;
  return options;
}

/// Waits for a master for as long as it takes. The stored routes and names are
/// served meanwhile, and giving up would end that.
result<security_ptr> await_api_security(const discovery_node_settings& settings,
                                        caf::actor_system& system) {
  for (;;) {
    auto security = secure_server(settings.common.security,
                                  settings.common.advertised_at(0).host,
                                  settings.masters, system, true);
    if (security || code_of(security.error()) != errc::unreachable)
      return security;
  }
}

/// Signals are blocked while a node starts.
bool is_interrupt_pending() {
  sigset_t pending;
  ::sigpending(&pending);
  return ::sigismember(&pending, SIGINT) == 1;
}

result<running_node> start_discovery(const discovery_node_settings& settings,
                                     const std::filesystem::path& work_dir,
                                     bound_socket listener,
                                     caf::actor_system& system,
                                     node_control& control) {
  auto options = read_discovery_options(settings);
  auto stored = options ? discovery::open_catalog_store(work_dir / "catalog")
                        : options.error();
  auto link = std::make_shared<https::link_slot>();
  auto requests = make_access_log(settings, work_dir);
  auto outputs = stored ? make_discovery_outputs(
                   system, settings, work_dir, link, options->sources, requests)
                        : stored.error();
  if (!outputs)
    return outputs.error();
  const auto& listen = settings.common.listens_at();
  auto advertised = settings.common.advertised_at(listener.port);
  note_port(work_dir, listen.port, listener);
  options->name = settings.name.empty() ? default_balancer_name(stored->uid)
                                        : settings.name;
  options->url
    = (uses_tls() && !settings.masters.empty() ? "https://" : "http://")
      + to_string(advertised);
  options->outputs = std::move(*outputs);
  options->outputs.push_back(std::move(stored->writer));
  options->requests = std::move(requests);
  options->stored = std::move(stored->pools);
  logfmt::info("discovery up listen={} name={}",
               to_string(node_address{listen.host, listener.port}),
               options->name);
  running_node running;
  auto keeps_proxies = options->keeps_proxies;
  running.on_signal = [keeps_proxies](int signal) {
    if (signal == SIGINT)
      *keeps_proxies = false;
    return false;
  };
  track_masters(settings.masters, work_dir / seen_masters_file);
  auto actor = spawn_discovery(system, std::move(*options));
  auto security = await_api_security(settings, system);
  if (!security) {
    if (code_of(security.error()) != errc::shutting_down)
      *keeps_proxies = true;
    else if (is_interrupt_pending())
      *keeps_proxies = false;
    caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
    return security.error();
  }
  if (*security)
    link->set((*security)->masters());
  end_with_actor(control, actor);
  http_server_options limits;
  limits.any_host = !is_loopback(listen.host);
  limits.host_names = {advertised.host};
  limits.guard = guard_of(*security);
  auto server = http_server::start(
    listener.socket.take(), limits,
    with_runtime_route(
      "discovery", {}, [actor](http_request request, http_reply_ptr reply) {
        caf::anon_send(
          actor, discovery::api_request{std::move(request), std::move(reply)});
      }));
  if (!server)
    control.fail_node(server.error());
  running.shut_down = [actor, security = std::move(*security),
                       api = std::shared_ptr<http_server>{
                         server ? std::move(*server) : nullptr}]() mutable {
    security.reset();
    api.reset();
    caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
  };
  return running;
}

void add_output_options(command& cmd, discovery_node_settings& settings) {
  cmd.option("--http-listen", settings.http_listen,
             "address at which the proxy routes by host name and path");
  cmd.flag("--keep-proxies", settings.keep_proxies,
           "on SIGTERM, leave the proxies serving for the next process; SIGINT "
           "still stops them");
  cmd.option("--trusted-proxies", settings.trusted_proxies,
             "pass on the forwarding headers of balancers in these networks, "
             "CIDR[,CIDR...]");
  cmd.flag("--haproxy", settings.haproxy, "start and supervise HAProxy");
  cmd.option("--haproxy-program", settings.haproxy_program,
             "name or path of HAProxy");
  cmd.option("--haproxy-socket", settings.haproxy_socket,
             "master socket (-S) of an existing HAProxy, to use it instead");
  cmd.option("--haproxy-config", settings.haproxy_config,
             "file to write for the existing HAProxy, which must load it last");
  cmd.option("--https-listen", settings.https_listen,
             "like --http-listen, with TLS");
  cmd.option("--certificates", settings.certificates,
             "directory of PEM files, each with a key and its certificates");
  cmd.option("--service-host", settings.service_host,
             "IP address of the service ports; by default that of "
             "--http-listen, or 127.0.0.1");
  cmd.flag(
    "--ipv6", settings.ipv6,
    "what HAProxy serves on 0.0.0.0, it serves on all IPv6 addresses too");
  cmd.flag("--strict-forwarding", settings.strict_forwarding,
           "give apps only the client's address that the proxy has found, in "
           "X-Forwarded-For and X-Real-IP; on unless it is set to false");
  cmd.flag("--loopback-ports", settings.loopback_ports,
           "serve the ports that apps ask for on 127.0.0.1, as Compose's "
           "127.0.0.1:5432:5432");
  cmd.option("--access-log-mib", settings.access_log_mib,
             "disk for the requests of a supervised HAProxy; 0 logs none");
  cmd.flag("--nginx", settings.nginx, "start and supervise nginx, with Lua");
  cmd.option("--nginx-program", settings.nginx_program,
             "name or path of nginx or OpenResty");
  cmd.option("--nginx-socket", settings.nginx_socket,
             "control socket of an existing nginx, to use it instead");
  cmd.option("--nginx-listen", settings.nginx_listen,
             "address of nginx, if HAProxy has that of --http-listen");
  cmd.option("--etcd", settings.etcd, "keep keys in this etcd, URL[,URL...]");
  cmd.option("--etcd-prefix", settings.etcd_prefix, "where the keys are");
  cmd.option("--etcd-drain-delay", settings.etcd_drain_delay,
             "how long after its key is removed an instance counts as drained");
  cmd.option("--dns-listen", settings.dns_listen,
             "answer DNS queries at this address, over UDP and TCP");
  cmd.option("--dns-domain", settings.dns.domain, "the domain of all names");
  cmd.option("--dns-tenants", settings.dns.tenants,
             "of all tenants, give names only to these, PATH[,PATH...]");
  cmd.option("--dns-ttl", settings.dns.ttl,
             "how long clients may keep an answer, and drains wait for them");
}

} // namespace

void add_discovery_options(command& cmd, discovery_node_settings& settings) {
  cmd.list("--services", settings.services, "URL[,URL...]",
           "the schedulers of one service framework; auto: ask --master for "
           "those of the framework named services");
  cmd.option("--name", settings.name,
             "name of this balancer; by default the machine's, with a suffix");
  cmd.option(
    "--group", settings.groups,
    "route only apps with one of these HAPROXY_GROUP labels, NAME[,NAME...]");
  cmd.flag(
    "--route-by-id", settings.route_by_id,
    "give apps without a host name or rule their id as path, as Bamboo does");
  add_output_options(cmd, settings);
  add_cluster_node_options(cmd, settings.common, "process",
                           "the catalog and the proxies' files",
                           "the catalog, metrics and Bamboo's API");
  cmd.option("--master", settings.masters,
             "masters of the cluster; if it is secure, this process's own API "
             "then needs TLS and tokens");
  add_client_security_options(cmd, settings.common.security);
  add_node_options(cmd, settings.common.node);
  cmd.accept_config_file();
}

int run_discovery_node(discovery_node_settings settings) {
  if (auto bad = use_client_credentials(settings.common.security)) {
    std::fprintf(stderr, "agorad discovery: %s\n",
                 printable(text_of(bad)).c_str());
    return exit_usage;
  }
  settings.common.security.secure = uses_tls() && !settings.masters.empty();
  if (uses_tls() && settings.services == discovery_node_settings{}.services)
    settings.services = {"https://127.0.0.1:8080"};
  auto& node = settings.common.node;
  node.program = "agorad discovery";
  node.connections = static_cast<uint32_t>(http_server_options{}.connections);
  // The proxies finish their requests first.
  node.shutdown_timeout = std::chrono::seconds{20};
  return run_cluster_node(
    settings.common, "discovery",
    [&](const std::filesystem::path& work_dir, bound_socket listener,
        caf::actor_system& system, node_control& control) {
      return start_discovery(settings, work_dir, std::move(listener), system,
                             control);
    });
}

} // namespace agora
