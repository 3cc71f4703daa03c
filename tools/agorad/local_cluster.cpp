// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/local_cluster.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/node/local_users.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/process/user_lookup.hpp"
#include "runtime/security/login_path.hpp"
#include "tools/agorad/child.hpp"
#include "tools/agorad/local_overrides.hpp"
#include "tools/agorad/local_ports.hpp"
#include "tools/agorad/agent/resources_flag.hpp"
#include "actors/security/http_certificate_flags.hpp"
#include "tools/agorad/security/key_files.hpp"
#include "tools/agorad/work_directory.hpp"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <unistd.h>

namespace agora {

namespace {

// Adds the ports unless the user has said which.
std::string resources_of_agent(const std::string& setting, interval own) {
  if (setting.find("ports") != std::string::npos)
    return setting;
  auto ports = "ports:[" + to_string(own) + "]";
  return setting.empty() ? ports : setting + ";" + ports;
}

std::vector<std::string>
security_arguments(const std::string& kind,
                   const std::filesystem::path& work_dir) {
  auto keys = key_file_in(work_dir).parent_path();
  if (kind == "agent")
    return {"--join", "file://" + (keys / "join.token").string()};
  if (kind == "services" || kind == "discovery")
    return {"--ca-file", work_dir / "ca.pem", "--token-file",
            keys / (kind + ".token")};
  std::vector<std::string> arguments{"--key-file", key_file_in(work_dir)};
  // Only root can run tasks as another user.
  if (auto own = look_up_user(""); own && own->uid != 0)
    arguments.insert(arguments.end(), {"--default-user", own->name});
  return arguments;
}

supervised_part part_of(const std::string& name,
                        const std::filesystem::path& work_dir,
                        std::vector<std::string> arguments,
                        const local_settings& settings) {
  // The service framework keeps its state in the masters' log.
  if (arguments.front() != "services")
    arguments.insert(arguments.end(),
                     {"--work-dir", (work_dir / name).string()});
  for (auto more : {std::string{"--log-level"}, settings.log_level,
                    std::string{"--end-with-parent"}, std::to_string(getpid())})
    arguments.push_back(std::move(more));
  if (settings.insecure_listen)
    arguments.emplace_back("--insecure-listen");
  for (const auto& user : settings.allowed_users)
    arguments.push_back("--allow-user=" + user);
  if (settings.secure)
    for (auto& more : security_arguments(arguments.front(), work_dir))
      arguments.push_back(std::move(more));
  if (!settings.http_cert.empty())
    arguments.insert(arguments.end(), {"--http-cert", settings.http_cert});
  if (!settings.http_key.empty())
    arguments.insert(arguments.end(), {"--http-key", settings.http_key});
  // Its output goes there too, but only a named file can be reopened.
  auto log = (work_dir / (name + ".log")).string();
  arguments.insert(arguments.end(), {"--log-file", log});
  return {name, std::move(arguments), log};
}

status check_local_host(const local_settings& settings,
                        const std::string& host) {
  return settings.secure ? status{}
                         : check_listen_host(host, settings.insecure_listen);
}

const std::vector<std::string>& overrides_of(const local_settings& settings,
                                             const std::string& kind) {
  if (kind == "discovery")
    return settings.discovery_settings;
  return kind == "agent"    ? settings.agent_settings
         : kind == "master" ? settings.master_settings
                            : settings.services_settings;
}

/// Without security, whoever reaches a node can use the secrets.
bool keeps_plain_secrets(const local_settings& settings) {
  for (const std::string kind : {"master", "agent", "services"})
    for (const auto& setting : overrides_of(settings, kind))
      if (name_of_setting(setting) == "insecure-listen")
        return false;
  return !settings.secure && !settings.insecure_listen;
}

status prepare_keys(const local_settings& settings,
                    const std::filesystem::path& work_dir) {
  if (settings.secure)
    return prepare_local_keys(work_dir, settings.has_balancer);
  return keeps_plain_secrets(settings) ? prepare_secrets_key(work_dir)
                                       : status{};
}

int refuse(const status& why) {
  std::fprintf(stderr, "agorad local: %s\n", printable(text_of(why)).c_str());
  return code_of(why) == errc::invalid_config ? exit_usage : exit_failed;
}

} // namespace

void add_local_options(command& cmd, local_settings& settings) {
  cmd.option("--agents", settings.agents, "how many agents");
  cmd.option("--masters", settings.masters,
             "how many masters: three survive the loss of one");
  cmd.option("--work-dir", settings.work_dir,
             "directory for everything: data, sandboxes, logs");
  cmd.option(
    "--listen", settings.listen,
    "address of the master, or of the first one; port 0: the one of the "
    "last time, or any");
  cmd.next_variable("AGORA_MESOS_LISTEN");
  cmd.option("--http-listen", settings.http_listen,
             "address of the first master's Mesos HTTP API; by default port "
             "5050 on the host of --listen, or any port if that one is taken");
  cmd.option("--services-listen", settings.services_listen,
             "address of the service framework's API; by default "
             "127.0.0.1:8080, or any port if that one is taken");
  cmd.flag("--root", settings.is_root,
           "make the service framework a root, which runs tenants and other "
           "frameworks");
  cmd.flag("--balancer", settings.has_balancer,
           "also run discovery with HAProxy, which routes to apps by their "
           "domains");
  cmd.option("--balancer-listen", settings.balancer_listen,
             "address of that HAProxy; by default 127.0.0.1:8000, or any port "
             "if that one is taken");
  cmd.flag("--secure", settings.secure,
           "require TLS and tokens; writes ca.pem and admin.token into the "
           "work directory");
  add_http_certificate_options(cmd, settings.http_cert, settings.http_key);
  cmd.flag("--insecure-listen", settings.insecure_listen,
           "allow an address that other machines reach, without security");
  add_allow_user_option(cmd, settings.allowed_users);
  cmd.option("--resources", settings.resources,
             "what each agent offers, as cpus:4;mem:1024; what is not named is "
             "detected");
  cmd.list("--agent-setting", settings.agent_settings, "NAME=VALUE",
           "a setting of each agent, as allowed-host-paths=/srv");
  cmd.list("--master-setting", settings.master_settings, "NAME=VALUE",
           "a setting of each master, as agent-timeout=30s");
  cmd.list("--services-setting", settings.services_settings, "NAME=VALUE",
           "a setting of the service framework, as log-level=debug");
  cmd.list("--discovery-setting", settings.discovery_settings, "NAME=VALUE",
           "a setting of discovery, as dns-listen=127.0.0.1:8053");
  cmd.choice("--log-level", settings.log_level,
             {"error", "warn", "info", "debug"},
             "the least important lines to log");
  cmd.option("--end-with-parent", settings.end_with_parent,
             "the process that started this one, by its id: end when it ends");
  cmd.accept_config_file();
}

std::vector<supervised_part>
local_parts(const local_settings& settings,
            const std::filesystem::path& work_dir,
            const std::vector<node_address>& masters) {
  std::vector<supervised_part> parts;
  std::string addresses;
  std::string peers;
  for (uint32_t i = 0; i < masters.size(); ++i) {
    auto comma = i == 0 ? "" : ",";
    addresses += comma + to_string(masters[i]);
    peers += comma + to_string(numbered_address{i + 1, masters[i]});
  }
  for (uint32_t i = 0; i < masters.size(); ++i) {
    auto number = std::to_string(i + 1);
    std::vector<std::string> arguments{
      "master",  "--listen", to_string(masters[i]), "--id", number,
      "--peers", peers};
    // It does so once: later it finds the cluster founded.
    if (i == 0)
      arguments.emplace_back("--bootstrap");
    parts.push_back(part_of(masters.size() == 1 ? "master" : "master-" + number,
                            work_dir, std::move(arguments), settings));
  }
  // The agents are on the same machine, and listen beside the masters.
  node_address beside{masters.front().host, 0};
  for (uint32_t i = 0; i < settings.agents; ++i) {
    std::vector<std::string> arguments{
      "agent",
      "--master",
      addresses,
      "--listen",
      to_string(beside),
      // A project finds its cache, whichever agent builds it.
      "--build-cache-dir",
      (work_dir / "builds").string(),
      "--resources",
      resources_of_agent(settings.resources, local_agent_ports(work_dir, i))};
    parts.push_back(part_of("agent-" + std::to_string(i + 1), work_dir,
                            std::move(arguments), settings));
  }
  return parts;
}

namespace {

/// The first master is where the user says, and the others are behind it, or
/// wherever there is room.
result<std::vector<bound_socket>>
reserve_master_ports(const local_settings& settings,
                     const std::filesystem::path& work_dir) {
  std::vector<bound_socket> ports;
  auto& listen = settings.listen;
  for (uint32_t i = 0; i < settings.masters; ++i) {
    auto note
      = i == 0 ? work_dir : work_dir / ("master-" + std::to_string(i + 1));
    if (i > 0)
      if (auto made = make_work_directory(note); !made)
        return std::move(made.error());
    auto asked = listen.port == 0 ? 0u : listen.port + i;
    if (asked > UINT16_MAX)
      return fail(errc::invalid_config,
                  "--listen: there are not enough ports behind "
                    + std::to_string(listen.port));
    auto port
      = take_port(note, listen.host, static_cast<uint16_t>(asked), tcp_reserve);
    if (!port)
      return std::move(port.error());
    note_port(note, listen.port, *port);
    ports.push_back(std::move(*port));
  }
  return ports;
}

/// @param is_fixed Whether the user has asked for this port.
result<bound_socket> reserve_api_port(const local_settings& settings,
                                      const node_address& wanted,
                                      bool is_fixed) {
  if (auto err = check_local_host(settings, wanted.host))
    return err;
  auto port = tcp_reserve(wanted.host, wanted.port);
  return port || is_fixed ? std::move(port) : tcp_reserve(wanted.host, 0);
}

/// The first master gets `http`, and the first agent 5051 if it can. The others
/// would race them for these.
void add_http_addresses(const local_settings& settings,
                        const node_address& http,
                        std::vector<supervised_part>& parts) {
  for (size_t i = 0; i < parts.size(); ++i) {
    auto address = i == 0 ? http : node_address{settings.listen.host, 0};
    if (i == settings.masters)
      address.port = 5051;
    auto& arguments = parts[i].arguments;
    arguments.insert(arguments.end(), {"--http-listen", to_string(address)});
    if (i != 0 || !settings.http_listen)
      arguments.emplace_back("--any-port-if-taken");
  }
}

/// Adds discovery with HAProxy, and says where that listens.
/// @param ports Gets the reservation of HAProxy's port.
status add_balancer(const local_settings& settings,
                    const std::filesystem::path& work_dir,
                    const std::string& masters, node_address api,
                    std::vector<bound_socket>& ports,
                    std::vector<supervised_part>& parts) {
  node_address proxy
    = settings.balancer_listen.value_or(listen_address{{"127.0.0.1", 8000}});
  if (!settings.balancer_listen && proxy.port == api.port)
    proxy.port = 0;
  auto port = tcp_reserve(proxy.host, proxy.port);
  if (!port && !settings.balancer_listen)
    port = tcp_reserve(proxy.host, 0);
  if (!port)
    return port.error();
  proxy.port = ports.emplace_back(std::move(*port)).port;
  if (means_all_addresses(api.host))
    api.host = "127.0.0.1";
  auto url = (settings.secure ? "https://" : "http://") + to_string(api);
  std::vector<std::string> arguments{
    "discovery", "--services",    url,
    "--haproxy", "--http-listen", to_string(proxy),
    "--listen",  "127.0.0.1:0",   "--loopback-ports"};
  if (settings.secure)
    arguments.insert(arguments.end(), {"--master", masters});
  parts.push_back(
    part_of("discovery", work_dir, std::move(arguments), settings));
  std::fprintf(stderr, "agorad local: balancer on http://%s\n",
               to_string(proxy).c_str());
  return {};
}

/// Gives the masters the key for secrets.
void add_secrets_key(const std::filesystem::path& work_dir,
                     std::vector<supervised_part>& parts) {
  for (auto& part : parts)
    if (part.arguments.front() == "master")
      part.arguments.insert(
        part.arguments.end(),
        {"--secrets-key-file", secrets_key_file_in(work_dir).string()});
}

/// Where the number of masters is noted.
std::filesystem::path masters_note(const std::filesystem::path& work_dir) {
  return work_dir / "masters";
}

/// With another number, the masters would begin in new directories, and found a
/// cluster that the agents of the one before never attach to.
status check_masters(const local_settings& settings,
                     const std::filesystem::path& work_dir) {
  uint32_t before = 0;
  std::ifstream{masters_note(work_dir)} >> before;
  if (before == 0 || before == settings.masters)
    return {};
  return fail(errc::invalid_config,
              "--masters: " + work_dir.string() + " has a cluster with "
                + std::to_string(before) + "; say --masters "
                + std::to_string(before)
                + ", or name another directory with --work-dir");
}

} // namespace

bool is_local_cluster(const std::filesystem::path& directory) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(masters_note(directory), ignored);
}

int run_local_cluster(
  local_settings settings,
  const std::function<void(const std::filesystem::path&)>& clean_up,
  const local_start_hook& on_start) {
  supervisor::block_signals();
  for (const std::string kind : {"master", "agent", "services", "discovery"})
    if (auto err = check_overrides(kind, overrides_of(settings, kind)))
      return refuse(err);
  if (settings.balancer_listen || !settings.discovery_settings.empty())
    settings.has_balancer = true;
  // Treated as --resources, so that each agent keeps ports of its own.
  std::erase_if(settings.agent_settings, [&](const std::string& one) {
    if (!one.starts_with("resources="))
      return false;
    settings.resources = one.substr(one.find('=') + 1);
    return true;
  });
  auto offered = expand_resources_flag(settings.resources);
  if (!offered)
    return refuse(offered.error());
  settings.resources = std::move(*offered);
  if (settings.agents > local_agents_limit)
    return refuse(
      fail(errc::invalid_config,
           "--agents: at most " + std::to_string(local_agents_limit)));
  if (settings.agents > local_port_ranges
      && settings.resources.find("ports") == std::string::npos)
    return refuse(fail(errc::invalid_config,
                       "--agents: at most " + std::to_string(local_port_ranges)
                         + ", since outgoing connections can take the ports "
                           "that are left; or name ports in --resources"));
  if (settings.masters == 0 || settings.masters > local_masters_limit)
    return refuse(
      fail(errc::invalid_config,
           "--masters: from 1 to " + std::to_string(local_masters_limit)));
  if (settings.work_dir.empty())
    settings.work_dir = default_work_dir("local");
  if (std::error_code ignored;
      std::filesystem::exists(key_file_in(settings.work_dir), ignored))
    settings.secure = true;
  // These are meant for the user's own commands, maybe of another cluster.
  for (const auto* name :
       {"AGORA_CA_FILE", "AGORA_CA_PEM", "AGORA_TOKEN", "AGORA_TOKEN_FILE"})
    ::unsetenv(name); // NOLINT(concurrency-mt-unsafe)
  if (auto err = check_local_host(settings, settings.listen.host))
    return refuse(err);
  auto work_dir = make_work_directory(settings.work_dir);
  if (!work_dir)
    return refuse(work_dir.error());
  auto lock = directory_lock::take(*work_dir);
  if (!lock)
    return refuse(lock.error());
  if (auto err = check_masters(settings, *work_dir))
    return refuse(err);
  if (auto err = prepare_keys(settings, *work_dir))
    return refuse(err);
  if (settings.secure)
    restrict_work_directory(*work_dir);
  if (auto loaded = load_http_certificate(settings.http_cert, settings.http_key,
                                          settings.secure);
      !loaded)
    return refuse(loaded.error());
  // Kept to the end: an agent must not get the port of a master that is down.
  auto ports = reserve_master_ports(settings, *work_dir);
  if (!ports)
    return refuse(ports.error());
  std::vector<node_address> masters;
  for (auto& reserved : *ports)
    masters.push_back({settings.listen.host, reserved.port});
  node_address api
    = settings.services_listen.value_or(listen_address{{"127.0.0.1", 8080}});
  auto api_port
    = reserve_api_port(settings, api, settings.services_listen.has_value());
  if (!api_port)
    return refuse(api_port.error());
  api.port = api_port->port;
  node_address http = settings.http_listen.value_or(
    listen_address{{settings.listen.host, 5050}});
  // Two reservations of one port do not collide.
  if (!settings.http_listen
      && (http.port == api.port
          || std::ranges::count(masters, http.port, &node_address::port) > 0))
    http.port = 0;
  auto http_port
    = reserve_api_port(settings, http, settings.http_listen.has_value());
  if (!http_port)
    return refuse(http_port.error());
  http.port = http_port->port;
  if (auto err = mark_local_ports(*work_dir))
    return refuse(err);
  std::ofstream{masters_note(*work_dir)} << settings.masters << '\n';
  if (settings.end_with_parent != 0
      && !end_with_parent(settings.end_with_parent))
    return refuse(fail(errc::shutting_down, "the parent has ended already"));
  adopt_orphans();
  std::string where;
  for (auto& master : masters)
    where += (where.empty() ? "" : ",") + to_string(master);
  std::fprintf(stderr,
               "agorad local: %s on %s and %u agents, data in %s; Ctrl-C ends "
               "them\n",
               masters.size() == 1
                 ? "a master"
                 : (std::to_string(masters.size()) + " masters").c_str(),
               where.c_str(), settings.agents, work_dir->c_str());
  const auto* scheme = settings.secure ? "https" : "http";
  std::fprintf(stderr, "agorad local: services on %s://%s\n", scheme,
               to_string(api).c_str());
  std::fprintf(stderr, "agorad local: Mesos API on %s://%s\n", scheme,
               to_string(http).c_str());
  std::fprintf(stderr, "agorad local: web UI on %s://%s/ui/\n", scheme,
               to_string(http).c_str());
  if (settings.secure)
    std::fprintf(stderr,
                 "agorad local: export AGORA_CA_FILE=%s/ca.pem "
                 "AGORA_TOKEN_FILE=%s/admin.token\n",
                 work_dir->c_str(), work_dir->c_str());
  if (::access(login_path().c_str(), F_OK) == 0
      || ::access(current_context_path().c_str(), F_OK) == 0)
    std::fprintf(stderr,
                 "agorad local: warning: `agora` uses the cluster of your saved "
                 "login; for this one, set AGORA_MASTER=%s\n",
                 where.c_str());
  auto parts = local_parts(settings, *work_dir, masters);
  add_http_addresses(settings, http, parts);
  parts.push_back(part_of(
    "services", *work_dir,
    {"services", "--master", where, "--listen", to_string(api)}, settings));
  parts.back().optional = true;
  if (settings.is_root)
    parts.back().arguments.emplace_back("--root");
  // A reservation does not keep another program from listening on the port.
  if (!settings.services_listen)
    parts.back().arguments.emplace_back("--any-port-if-taken");
  if (settings.has_balancer)
    if (auto err = add_balancer(settings, *work_dir, where, api, *ports, parts))
      return refuse(err);
  if (keeps_plain_secrets(settings))
    add_secrets_key(*work_dir, parts);
  for (auto& part : parts)
    apply_overrides(overrides_of(settings, part.arguments.front()),
                    part.arguments);
  on_start(settings, *work_dir, masters);
  auto code = supervisor{std::move(parts)}.run();
  for (uint32_t i = 0; i < settings.agents; ++i)
    clean_up(*work_dir / ("agent-" + std::to_string(i + 1)));
  return code;
}

} // namespace agora
