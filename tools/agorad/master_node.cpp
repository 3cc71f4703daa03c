// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/master_node.hpp"

#include "runtime/messaging/http_redirect.hpp"
#include "runtime/messaging/seen_masters.hpp"
#include "runtime/contract/program_build.hpp"
#include "storage/backup/backup_schedule.hpp"
#include "runtime/metrics/latencies.hpp"
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/master_node.hpp"
#include "actors/replication/replica_options.hpp"
#include "actors/notifier/remote_calls.hpp"
#include "actors/web/api/answer_codec.hpp"
#include "actors/web/projects/project_routes.hpp"
#include "actors/web/web_api.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/messaging/tcp_gate.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/node/descriptor_limit.hpp"
#include "runtime/resources/attributes.hpp"
#include "runtime/resources/detect.hpp"
#include "storage/consensus/configuration.hpp"
#include "storage/history/recorder.hpp"
#include "storage/store/rocksdb_store.hpp"
#include "tools/agorad/http_listener.hpp"
#include "tools/agorad/master/backup_upload.hpp"
#include "tools/agorad/master/master_reports.hpp"
#include "tools/agorad/node_end.hpp"
#include "tools/agorad/security/key_files.hpp"
#include "tools/agorad/security/secure_start.hpp"
#include "tools/agorad/software.hpp"
#include "tools/agorad/work_directory.hpp"
#include "tools/version/version.hpp"
#include "tools/web-ui/web_ui_files.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <memory>
#include <random>

namespace agora {

/// It is rendered without the password, so /flags does not have it.
template <>
struct setting_codec<zookeeper_url> {
  static constexpr std::string_view type_name = "URL";

  static result<zookeeper_url> parse(std::string_view text) {
    auto expanded = expand_file_value(text, ',');
    return expanded ? parse_zookeeper_url(*expanded) : expanded.error();
  }

  static std::string render(const zookeeper_url& url) {
    return to_string(url);
  }
};

template <>
struct setting_codec<election_time> {
  using time_codec = setting_codec<std::chrono::milliseconds>;

  static constexpr std::string_view type_name = time_codec::type_name;
  /// Five heartbeats. Their interval is fixed, so that a leader with a long
  /// timeout still satisfies a follower with a short one.
  static constexpr std::chrono::milliseconds shortest{500};
  /// A failed transfer of the leadership blocks all writes for one timeout.
  static constexpr std::chrono::seconds longest{30};

  static result<election_time> parse(std::string_view text) {
    auto length = time_codec::parse(text);
    if (!length)
      return length.error();
    if (*length < shortest || *length > longest)
      return fail(errc::invalid_config, "is not between 500ms and 30s");
    return election_time{*length};
  }

  static std::string render(election_time value) {
    return time_codec::render(value.length);
  }
};

namespace {

void set_election_timeout(master_node_options& options,
                          std::chrono::milliseconds timeout) {
  options.log.consensus.election_ticks
    = static_cast<uint32_t>(timeout / options.replica.tick);
  // A follower campaigns when its sessions to the leader end, so they must
  // outlast its longest wait.
  auto& silence = options.replica.sessions.silence_timeout;
  silence = std::max(silence, 2 * timeout);
}

/// The master reads the publisher's state, but does not keep it alive: the node
/// is withdrawn when the HTTP API ends.
std::shared_ptr<leader_publisher> make_publisher(const zookeeper_url& url, master_settings& master) {
  auto publisher = std::make_shared<leader_publisher>(url);
  master.zookeeper_problem = [weak = std::weak_ptr{publisher}] {
    auto alive = weak.lock();
    return alive ? alive->state().problem : std::string{};
  };
  return publisher;
}

rocksdb_settings disk_settings_of(const master_node_settings& settings) {
  rocksdb_settings disk;
  disk.kind = "master";
  disk.block_cache_bytes = settings.block_cache.bytes;
  disk.write_buffer_bytes = settings.write_buffer.bytes;
  return disk;
}

size_t connections_of(const master_node_settings& settings) {
  if (settings.max_connections)
    return *settings.max_connections;
  // run_node has raised it already, or has said that it cannot.
  auto descriptors = raise_descriptor_limit();
  return descriptors ? connections_within(*descriptors, most_connections)
                     : most_connections;
}

/// Where the others reach this master. One that listens everywhere is where
/// --peers says.
node_address own_address(const master_node_settings& settings, uint16_t port) {
  auto& common = settings.common;
  if (!common.advertise && means_all_addresses(common.listens_at().host))
    for (auto& peer : settings.peers)
      if (peer.number == settings.id)
        return peer.address;
  return common.advertised_at(port);
}

/// @returns errc::invalid_config: this master is at another address than its
///          peers are told.
result<replica_options> replica_of(const master_node_settings& settings,
                                   const node_address& own) {
  if (settings.id == 0)
    return fail(errc::invalid_config, "id: at least 1");
  if (settings.peers.size() > configuration::members_limit)
    return fail(errc::invalid_config,
                "peers: at most "
                  + std::to_string(configuration::members_limit));
  replica_options replica;
  replica.number = settings.id;
  replica.address = own;
  replica.address_is_guess
    = !settings.common.advertise && settings.peers.empty()
      && means_all_addresses(settings.common.listens_at().host);
  replica.bootstrap = settings.bootstrap;
  std::random_device entropy;
  replica.process = uint64_t{entropy()} << 32 | entropy() | 1;
  for (auto& peer : settings.peers)
    if (peer.number != settings.id)
      replica.peers.push_back(peer);
    else if (peer.address != own)
      return fail(errc::invalid_config,
                  "peers: master " + std::to_string(peer.number) + " is this "
                    + "one, which others reach at " + to_string(own)
                    + " and not at " + to_string(peer.address)
                    + "; see --listen and --advertise");
  // Nobody would take in what the founder does not name.
  if (settings.bootstrap && !settings.peers.empty()
      && replica.peers.size() == settings.peers.size())
    return fail(errc::invalid_config,
                "peers: master " + std::to_string(settings.id)
                  + ", which is this one, is not among them");
  replica.software = full_version("agorad master");
  return replica;
}

/// @returns errc::invalid_config naming the setting.
result<framework_state_settings>
state_settings_of(const master_node_settings& settings) {
  auto limits = settings.master.framework_state;
  limits.value_bytes = settings.state_value_limit.bytes;
  limits.total_bytes = settings.state_limit.bytes;
  limits.keyed_total_bytes = settings.keyed_state_limit.bytes;
  if (auto bad = check_settings(limits, cluster_limits{}))
    return bad;
  return limits;
}

/// Null for a secure master, which has the cluster key for its secrets.
result<std::shared_ptr<const cluster_key>>
secrets_key_of(const master_node_settings& settings) {
  if (settings.secrets_key_file.empty() || settings.common.security.secure)
    return std::shared_ptr<const cluster_key>{};
  if (settings.common.insecure_listen)
    return fail(errc::invalid_config,
                "secrets-key-file: with --insecure-listen, other machines "
                "could use the secrets; use --secure");
  auto key = read_cluster_key(settings.secrets_key_file);
  if (!key)
    return key.error();
  return std::make_shared<const cluster_key>(std::move(*key));
}

result<running_node> start(const master_node_settings& settings,
                           const std::filesystem::path& work_dir,
                           bound_socket listener, std::shared_ptr<store>& disk,
                           caf::actor_system& system, node_control& control) {
  if (settings.max_sessions == 0)
    return fail(errc::invalid_config, "max-sessions: at least 1");
  if (settings.max_connections == 0u)
    return fail(errc::invalid_config, "max-connections: at least 1");
  if (settings.images.lifetime.count() < 1)
    return fail(errc::invalid_config, "unused-image-lifetime: at least 1s");
  // Sessions are watched in parts of it.
  if (auto domain = parse_domain(settings.domain);
      !domain && !settings.domain.empty())
    return std::move(domain.error());
  if (settings.master.agent_timeout < std::chrono::seconds{1})
    return fail(errc::invalid_config, "agent-timeout: at least 1s");
  const auto& host = settings.common.listens_at().host;
  auto own = own_address(settings, listener.port);
  auto replica = replica_of(settings, own);
  if (!replica)
    return replica.error();
  auto history_disk = history::history_settings_of(settings.history, work_dir);
  if (!history_disk)
    return history_disk.error();
  auto machine = detect_host(work_dir);
  if (!machine)
    return machine.error();
  auto state_settings = state_settings_of(settings);
  if (!state_settings)
    return state_settings.error();
  auto secrets_key = secrets_key_of(settings);
  if (!secrets_key)
    return secrets_key.error();
  auto data = settings.data.empty() ? work_dir / "data" : settings.data;
  if (auto bad = backup::check_schedule(settings.backups, data))
    return bad;
  auto opened = open_rocksdb_store(data.string(), disk_settings_of(settings));
  if (!opened)
    return opened.error();
  disk = std::move(*opened);
  note_port(work_dir, settings.common.listens_at().port, listener);
  std::vector<node_address> masters{own};
  for (const auto& peer : replica->peers)
    masters.push_back(peer.address);
  track_masters(masters);
  auto security = secure_master(settings.common, work_dir, masters, settings.id,
                                settings.bootstrap, system);
  if (!security)
    return security.error();
  http_port_choice choice{master_http_port, false, {}};
  for (const auto& peer : settings.peers)
    choice.masters.push_back(peer.address);
  auto http = open_http_port(settings.common, work_dir, choice);
  if (!http)
    return http.error();
  // A master that listens everywhere may be known by the name in --peers.
  if (http->address.host == settings.common.advertised_at(0).host)
    http->address.host = own.host;
  replica->http_address = to_string(http->address);
  process_redirect() = {
    http->address.host == own.host ? "" : http->address.host, http->address.port};
  auto link = system.spawn(tcp_link, tcp_link_options{});
  replica->link = link;
  master_node_options options;
  options.replica = std::move(*replica);
  set_election_timeout(options, settings.election_timeout.length);
  options.restored = settings.restored;
  options.log.retained_entries = settings.retained_entries;
  options.settings = settings.master;
  options.history_disk = *history_disk;
  if (options.history_disk)
    options.settings.recorder = std::make_shared<history::recorder>();
  options.settings.authority = *security ? (*security)->authority : nullptr;
  options.settings.secrets_key = std::move(*secrets_key);
  auto guard = http->guard = options.settings.guard = guard_of(*security);
  if (guard) {
    guard->set_web_url("https://" + to_string(http->address));
    http->leader = std::bind_front(&master_link::ask, (*security)->masters());
  }
  if (auto domain = parse_domain(settings.domain))
    options.settings.domain = std::move(*domain);
  options.settings.framework_state = *state_settings;
  auto info = mesos::make_master_info(http->address);
  options.settings.mesos_info = info;
  if (settings.zookeeper)
    http->zookeeper = make_publisher(*settings.zookeeper, options.settings);
  if (options.settings.domain.has_fault_domain())
    *info.mutable_domain() = options.settings.domain;
  options.settings.software = software_name("agorad master");
  options.settings.address = std::move(own);
  options.settings.task_infos_bytes = std::min<size_t>(
    options.settings.task_infos_bytes, machine->memory_bytes / 4);
  options.sessions_limit = settings.max_sessions;
  auto connections = connections_of(settings);
  options.connections_limit = connections;
  auto silence = std::chrono::duration_cast<std::chrono::milliseconds>(
    session_silence(settings.master.agent_timeout));
  options.sessions.ping_interval = silence / 3;
  options.sessions.silence_timeout = silence;
  options.on_failure = [&control](const status& why) {
    control.fail_node(why);
  };
  options.settings.release = own_software();
  auto backing_up = backup::options_of(settings.backups, work_dir, data,
                                       options.settings.address.host);
  auto board = backing_up.board;
  auto backups
    = backup::spawn_backups(system, std::move(backing_up), options.settings);
  auto owned_backups = own_actor(backups);
  auto probe_timer = doctor::add_master_reports(system, options, data, board);
  auto node = spawn_master_node(system, disk, std::move(options));
  if (!node)
    return node.error();
  end_with_actor(control, node->master);
  auto open = open_gate(system, node->gateway, std::move(listener), guard);
  if (!open)
    return open.error();
  caf::anon_send(backups, log_actor{node->log});
  http->operator_metrics = [board] {
    auto now = std::chrono::system_clock::now();
    auto [schedule, uploads] = board->get();
    auto all = backup::schedule_metrics(schedule, now);
    uploads.add_metrics(all, now);
    return all;
  };
  declare_master_latencies();
  http->reword_error = web::reword_error;
  http->extend = [leader = http->leader, guard, images = settings.images, work_dir,
 authority = *security ? (*security)->authority : nullptr](mesos::router& routes, mesos::master_handles& own) {
    web::add_web_api(routes, own, leader, AGORA_VERSION, web_ui_files());
    auto projects = web::add_project_routes(
      routes, own, std::filesystem::absolute(work_dir));
    auto keeper = keep_images(images, work_dir, authority, routes, own);
    return std::make_shared<std::tuple<std::shared_ptr<void>, owned_actor, owned_actor>>(
      std::move(projects), std::move(keeper),
      notify::spawn_notifier(*own.system,
                             {own.master, guard != nullptr,
                              notify::remote_calls_of(own, guard != nullptr)}));
  };
  auto api = mesos::serve_master(std::move(*http), system, node->master,
                                 node->log, std::move(info));
  if (!api)
    return api.error();
  logfmt::info("master up listen={} id={} data={} max_sessions={} "
               "max_connections={}",
               to_string(node_address{host, *open}), settings.id, data.string(),
               settings.max_sessions, connections);
  running_node running;
  running.shut_down
    = [&system, link, owned_backups, probe_timer,
       node = std::move(*node), port = *open,
       api = std::move(*api), security = std::move(*security)]() mutable {
        owned_backups.reset();
        probe_timer.reset();
        security.reset();
        close_gate(system, port);
        constexpr auto reason = caf::exit_reason::user_shutdown;
        caf::anon_send_exit(node.gateway, reason);
        caf::anon_send_exit(node.master, reason);
        caf::anon_send_exit(node.log, reason);
        caf::anon_send_exit(link, reason);
        api.reset();
      };
  return running;
}

} // namespace

void add_master_options(command& cmd, master_node_settings& settings) {
  auto& master = settings.master;
  add_cluster_node_options(cmd, settings.common, "master", "the log",
                           "agents, frameworks and the admin tool");
  add_http_options(cmd, settings.common, master_http_port);
  cmd.option("--id", settings.id,
             "which of the cluster's masters this is: its number");
  cmd.option("--peers", settings.peers,
             "all masters of a cluster that is founded, with this one, which "
             "listens there unless --listen says otherwise");
  cmd.flag("--bootstrap", settings.bootstrap,
           "found a cluster of these masters, if none of them belongs to one; "
           "one of them is told to");
  cmd.flag("--restored", settings.restored,
           "the data are those of an older copy: begin a new generation");
  cmd.option("--election-timeout", settings.election_timeout,
             "a leader that is silent for this long is replaced; from 500ms to "
             "30s");
  cmd.option("--data", settings.data,
             "directory for the log's database, if not in the work directory");
  backup::add_schedule_options(cmd, settings.backups);
  add_kept_images_options(cmd, settings.images);
  history::add_history_options(cmd, settings.history);
  cmd.option("--offer-timeout", master.offer_timeout,
             "an offer that is not answered by then is rescinded; 0: never");
  cmd.option("--agent-timeout", master.agent_timeout,
             "an agent that is lost for this long is unreachable");
  cmd.option("--agent-reattach-timeout", master.agent_reattach_timeout,
             "replaces --agent-timeout while most agents are missing, as "
             "after a start of the master");
  cmd.option("--restore-wait", master.restore_wait,
             "after a restore, for agents that the backup lacks");
  cmd.option("--framework-reattach-timeout", master.framework_reattach_timeout,
             "for frameworks to come back after a start of the master");
  cmd.option("--unreachable-per-second", master.unreachable_per_second,
             "agents that are marked unreachable in a second, at most");
  cmd.option("--domain", settings.domain,
             "this master's REGION/ZONE; agents of other regions go only to "
             "REGION_AWARE frameworks");
  cmd.option(
    "--zookeeper", settings.zookeeper,
    "publish the leader for Mesos' clients at "
    "zk://[USER:PASSWORD@]HOST:PORT,.../PATH, or at the URL in file://PATH");
  cmd.flag("--filter-gpu-resources", master.filter_gpu_resources,
           "offer agents with gpus only to frameworks with GPU_RESOURCES");
  cmd.flag("--no-revocable-offers", master.no_revocable_offers,
           "make no revocable offers to frameworks with REVOCABLE_RESOURCES");
  cmd.option("--default-refuse", master.default_refuse,
             "how long a decline without a filter keeps an agent from a "
             "framework");
  cmd.option("--framework-state-value-limit", settings.state_value_limit,
             "what one key of a framework's own state may hold, up to 1MiB");
  cmd.option("--framework-state-keys", master.framework_state.keys,
             "keys of a framework's own state, up to 100000");
  cmd.option("--keyed-framework-state-keys", master.framework_state.keyed_keys,
             "keys in the state of a framework that has a key");
  cmd.option("--keyed-framework-state-limit", settings.keyed_state_limit,
             "size of the state of a framework that has a key");
  cmd.option("--framework-state-limit", settings.state_limit,
             "keys and values of a framework's own state, up to 1GiB");
  cmd.option("--max-sessions", settings.max_sessions,
             "agents, frameworks and tools connected at once");
  cmd.option(
    "--max-connections", settings.max_connections,
    "connections over which these come; by default as many as there are "
    "descriptors for, up to 100000");
  cmd.option("--block-cache", settings.block_cache,
             "memory for reading the log's database");
  cmd.option("--write-buffer", settings.write_buffer,
             "memory for writing it; up to three of these are in use");
  cmd.option("--retained-entries", settings.retained_entries,
             "applied entries that the log keeps, up to 64MiB of them");
  cmd.option("--secrets-key-file", settings.secrets_key_file,
             "keep secrets without --secure, on loopback only; `agorad local` "
             "sets it");
  add_master_security_options(cmd, settings.common.security);
  add_node_options(cmd, settings.common.node);
  cmd.accept_config_file();
}

int run_master_node(master_node_settings settings) {
  auto& common = settings.common;
  // Who says where all masters are has said where this one is, unless it is
  // reached where it does not listen.
  for (auto& peer : settings.peers)
    if (peer.number == settings.id && !common.advertise)
      common.listen_by_default = {peer.address};
  infer_security(common.security, work_dir_of(common, "master"));
  auto& node = common.node;
  node.program = "agorad master";
  // Who was not told how many will come takes as many as there is room for.
  constexpr uint32_t expected_connections = 1'024;
  node.connections = settings.max_connections.value_or(expected_connections);
  if (settings.max_connections)
    node.connections_setting = "max-connections";
  // Lives until every actor has ended.
  std::shared_ptr<store> disk;
  return run_cluster_node(
    settings.common, "master",
    [&](const std::filesystem::path& work_dir, bound_socket listener,
        caf::actor_system& system, node_control& control) {
      return start(settings, work_dir, std::move(listener), disk, system,
                   control);
    });
}

} // namespace agora
