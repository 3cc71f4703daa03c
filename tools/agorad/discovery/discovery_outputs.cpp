// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/discovery/discovery_outputs.hpp"

#include "actors/discovery/certificate_follower.hpp"
#include "actors/discovery/haproxy/haproxy_output.hpp"
#include "actors/discovery/nginx/nginx_directory.hpp"
#include "actors/discovery/nginx/nginx_output.hpp"
#include "actors/discovery/port_listing.hpp"
#include "actors/discovery/user_follower.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/contract/assigned_ports.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/resources/role_name.hpp"
#include "tools/agorad/discovery/supervised_proxy.hpp"

#include <csignal>

namespace agora {

namespace {

namespace fs = std::filesystem;
using output_result = result<std::unique_ptr<discovery::output>>;
using process_result = result<std::unique_ptr<discovery::proxy_process>>;
using follower_ptr = std::shared_ptr<discovery::certificate_follower>;

fs::path absolute_or_empty(const fs::path& path) {
  std::error_code ignored;
  return path.empty() ? path : fs::absolute(path, ignored);
}

std::vector<std::string>
trusted_networks(const discovery_node_settings& settings) {
  return split_words(settings.trusted_proxies, ", ");
}

/// A proxy that the last process has left would serve stale routes for ever.
void stop_unwanted_proxies(const discovery_node_settings& settings,
                           const fs::path& work_dir) {
  if (!settings.haproxy || !settings.haproxy_socket.empty())
    make_supervised_proxy("haproxy", work_dir / "haproxy", SIGUSR1)->stop();
  if (!settings.nginx || !settings.nginx_socket.empty())
    make_supervised_proxy("nginx", work_dir / "nginx", SIGQUIT)->stop();
}

/// @param listeners Must be free, unless the proxy runs already.
process_result
make_proxy(const fs::path& program, const fs::path& directory, mode_t mode,
           int stop_signal,
           std::initializer_list<std::optional<node_address>> listeners) {
  if (auto error = make_directories(directory, mode))
    return fail(errc::io_failed,
                "cannot create " + directory.string() + ": " + error.message());
  auto proxy = make_supervised_proxy(program, directory, stop_signal);
  for (const auto& address : listeners)
    if (address && !proxy->is_running())
      if (auto probe = tcp_listen(address->host, address->port); !probe)
        return probe.error();
  return proxy;
}

output_result make_haproxy(const discovery_node_settings& settings,
                           const fs::path& directory,
                           discovery::haproxy_options options) {
  if (options.follower && settings.https_listen
      && directory.string().find_first_of("'\n\r") != std::string::npos)
    return fail(errc::invalid_config, "--work-dir: the path has a quote");
  auto& layout = options.layout;
  layout.http = settings.http_listen;
  layout.https = settings.https_listen;
  layout.certificates = absolute_or_empty(settings.certificates).string();
  layout.trusted_proxies = trusted_networks(settings);
  layout.is_strict = settings.strict_forwarding.value_or(true);
  // HAProxy would not start on a machine whose kernel has no IPv6.
  layout.adds_ipv6 = settings.ipv6 && tcp_listen("::", 0);
  layout.is_standalone = settings.haproxy_socket.empty();
  if (!settings.service_host.empty())
    layout.service_host = settings.service_host;
  else if (const auto& first = layout.http ? layout.http : layout.https)
    layout.service_host = first->host;
  if (layout.certificates.find_first_of("'\n\r") != std::string::npos)
    return fail(errc::invalid_config, "--certificates: the path has a quote");
  if (std::error_code ignored;
      !layout.certificates.empty()
      && !fs::is_directory(layout.certificates, ignored))
    return fail(errc::invalid_config, "--certificates: " + layout.certificates
                                        + " is not a directory");
  if (auto probe = tcp_listen(layout.service_host, 0); !probe)
    return probe.error();
  auto is_own = layout.is_standalone;
  options.socket = is_own ? directory / "master.sock"
                          : absolute_or_empty(settings.haproxy_socket);
  options.config_file = is_own ? directory / "haproxy.cfg"
                               : absolute_or_empty(settings.haproxy_config);
  auto program = find_program(settings.haproxy_program);
  if (!program)
    return program.error();
  auto proxy = is_own ? make_proxy(*program, directory, 0700, SIGUSR1,
                                   {layout.http, layout.https})
                      : make_proxy(*program, directory, 0700, SIGUSR1, {});
  if (!proxy)
    return proxy.error();
  return make_haproxy_output(std::move(options), std::move(*proxy));
}

output_result make_nginx(const discovery_node_settings& settings,
                         const fs::path& directory,
                         const follower_ptr& follower) {
  if (!settings.nginx_socket.empty())
    return discovery::make_nginx_output(
      {absolute_or_empty(settings.nginx_socket)}, nullptr, follower);
  auto listen = settings.nginx_listen.value_or(
    settings.http_listen.value_or(node_address{}));
  auto program = find_program(settings.nginx_program);
  // Workers run as another user, and keep large bodies here.
  auto proxy = program
                 ? make_proxy(*program, directory, 0711, SIGQUIT, {listen})
                 : program.error();
  if (!proxy)
    return proxy.error();
  auto site = discovery::prepare_nginx_directory(
    directory, *program, listen, trusted_networks(settings),
    settings.strict_forwarding.value_or(true));
  if (!site)
    return site.error();
  return make_nginx_output(*site, std::move(*proxy), follower);
}

/// Lists the sockets of DNS. Only HAProxy has service ports, and lists them.
status list_fixed_sockets(const discovery_node_settings& settings,
                          const fs::path& work_dir) {
  std::error_code ignored;
  if (!settings.uses_haproxy())
    fs::remove(work_dir / service_sockets_file, ignored);
  if (!settings.dns_listen) {
    fs::remove(work_dir / dns_sockets_file, ignored);
    return {};
  }
  const std::vector sockets{*settings.dns_listen};
  return discovery::port_listing{work_dir / dns_sockets_file}.update(sockets,
                                                                     sockets);
}

bool is_domain(const std::string& name) {
  return is_token(name, ".-", 63)
         && ("." + name + ".").find("..") == std::string::npos;
}

output_result make_etcd(const discovery_node_settings& settings) {
  auto urls = read_urls("--etcd", settings.etcd);
  if (!urls)
    return urls.error();
  return discovery::make_etcd_output(
    {*urls, settings.etcd_prefix, settings.etcd_drain_delay});
}

} // namespace

result<std::vector<std::string>> read_urls(const std::string& flag,
                                           const std::string& text) {
  auto urls = split_words(text, ", ");
  for (auto& url : urls) {
    url.erase(url.find_last_not_of('/') + 1);
    if (!is_http_url(url))
      return fail(errc::invalid_config, flag + ": " + quoted_excerpt(url)
                                          + " is not an http or https URL");
  }
  if (urls.empty())
    return fail(errc::invalid_config, flag + " needs a URL");
  return urls;
}

status check_output_settings(const discovery_node_settings& settings) {
  auto haproxy = settings.uses_haproxy();
  auto own_nginx = settings.nginx && settings.nginx_socket.empty();
  auto nginx_takes_http = own_nginx && !haproxy && !settings.nginx_listen;
  const auto& prefix = settings.etcd_prefix;
  const discovery::dns_options dns_defaults;
  const std::initializer_list<std::pair<bool, const char*>> mistakes{
    {settings.haproxy_socket.empty() != settings.haproxy_config.empty(),
     "--haproxy-socket and --haproxy-config need each other"},
    {!haproxy
       && (settings.https_listen || !settings.certificates.empty()
           || !settings.service_host.empty()),
     "--https-listen, --certificates and --service-host need --haproxy"},
    {!haproxy && settings.ipv6, "--ipv6 needs --haproxy"},
    {settings.strict_forwarding.value_or(false) && !haproxy && !own_nginx,
     "--strict-forwarding needs --haproxy or --nginx; an existing nginx is "
     "strict unless $agora_strict is 0"},
    {settings.access_log_mib > 0 && settings.access_log_mib < 8,
     "--access-log-mib must be 0, or at least 8"},
    {settings.https_listen && settings.certificates.empty()
       && !settings.common.security.secure,
     "--https-listen needs --certificates, or the --master of a secure "
     "cluster"},
    {settings.http_listen && !haproxy && !nginx_takes_http,
     "--http-listen needs --haproxy, or --nginx without --nginx-listen"},
    {settings.nginx_listen && !own_nginx,
     "--nginx-listen needs --nginx, without --nginx-socket"},
    {own_nginx && !settings.nginx_listen && (haproxy || !settings.http_listen),
     "--nginx needs --http-listen, or beside HAProxy --nginx-listen"},
    {!settings.trusted_proxies.empty()
       && !is_network_list(trusted_networks(settings)),
     "--trusted-proxies must be 1 to 50 addresses or networks such as "
     "10.0.0.0/8"},
    {!settings.trusted_proxies.empty() && !haproxy && !own_nginx,
     "--trusted-proxies needs --haproxy or --nginx; in an existing nginx, set "
     "$agora_trusted"},
    {!prefix.starts_with('/') || prefix.ends_with('/')
       || !is_token(prefix, "/._-", 200),
     "--etcd-prefix must be a path such as /agora"},
    {!is_domain(settings.dns.domain),
     "--dns-domain must be a name such as mesos or cluster.example"},
    {settings.dns.ttl > std::chrono::hours{24}
       || settings.dns.ttl.count() % 1000 != 0,
     "--dns-ttl must be whole seconds, up to 24h"},
    {std::ranges::any_of(split_words(settings.dns.tenants, ", "),
                         [](const std::string& role) {
                           return static_cast<bool>(check_role_path(role));
                         }),
     "--dns-tenants must be paths such as shop or search/ranking"},
    {!settings.dns_listen
       && (settings.dns.domain != dns_defaults.domain
           || settings.dns.ttl != dns_defaults.ttl
           || !settings.dns.tenants.empty()),
     "--dns-domain, --dns-tenants and --dns-ttl need --dns-listen"},
  };
  for (const auto& [is_made, text] : mistakes)
    if (is_made)
      return fail(errc::invalid_config, text);
  return {};
}

std::shared_ptr<discovery::access_log>
make_access_log(const discovery_node_settings& settings,
                const fs::path& work_dir) {
  auto directory = absolute_or_empty(work_dir / "requests");
  if (settings.haproxy && settings.haproxy_socket.empty()
      && settings.access_log_mib > 0)
    return std::make_shared<discovery::access_log>(
      directory, uint64_t{settings.access_log_mib} << 20);
  discovery::access_log::remove_pipe(directory);
  return nullptr;
}

result<std::vector<std::shared_ptr<discovery::output>>> make_discovery_outputs(
  caf::actor_system& system, const discovery_node_settings& settings,
  const fs::path& work_dir, const std::shared_ptr<https::link_slot>& masters,
  const std::vector<discovery::scheduler_urls_ptr>& sources,
  const std::shared_ptr<discovery::access_log>& requests) {
  stop_unwanted_proxies(settings, work_dir);
  if (auto bad = list_fixed_sockets(settings, work_dir))
    return bad;
  auto follower = [&](const char* proxy) -> follower_ptr {
    if (!settings.common.security.secure)
      return nullptr;
    return std::make_shared<discovery::certificate_follower>(
      absolute_or_empty(work_dir / "https" / proxy), masters);
  };
  std::vector<std::shared_ptr<discovery::output>> outputs;
  status bad;
  auto add = [&](output_result made) {
    if (made)
      outputs.push_back(std::move(*made));
    else
      bad = made.error();
  };
  if (!settings.etcd.empty())
    add(make_etcd(settings));
  auto sources_file = work_dir.parent_path() / "agent" / admitted_sources_file;
  if (!bad && settings.dns_listen) {
    auto options = settings.dns;
    options.sources_file = sources_file;
    add(
      discovery::make_dns_output(system, *settings.dns_listen, options,
                                 sources.empty() ? nullptr : sources.front()));
  }
  if (!bad && settings.uses_haproxy()) {
    discovery::haproxy_options options;
    options.follower = follower("haproxy");
    if (settings.common.security.secure)
      options.users = std::make_shared<discovery::user_follower>(
        absolute_or_empty(work_dir / "https/users"), masters);
    options.requests = requests;
    options.sockets_file = work_dir / service_sockets_file;
    options.sources_file = sources_file;
    add(make_haproxy(settings, work_dir / "haproxy", std::move(options)));
  }
  if (!bad && (settings.nginx || !settings.nginx_socket.empty()))
    add(make_nginx(settings, work_dir / "nginx", follower("nginx")));
  if (bad)
    return bad;
  return outputs;
}

} // namespace agora
