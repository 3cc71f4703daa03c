// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/agent_node.hpp"

#include "actors/agent/sandbox/sandbox_collection.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/shipping/log_shipper.hpp"
#include "actors/agent/spawn_agent.hpp"
#include "actors/agent/transfer/rsync_host.hpp"
#include "actors/container/network_host.hpp"
#include "actors/gateway/gateway_actor.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/messaging/node_network.hpp"
#include "runtime/messaging/seen_masters.hpp"
#include "runtime/messaging/tcp_gate.hpp"
#include "runtime/messaging/tcp_link_actor.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/process/kernel_features.hpp"
#include "runtime/process/posix_launcher.hpp"
#include "runtime/resources/attributes.hpp"
#include "runtime/resources/detect.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"
#include "storage/store/rocksdb_store.hpp"
#include "tools/agorad/agent/image_tickets.hpp"
#include "tools/agorad/http_listener.hpp"
#include "tools/agorad/node_end.hpp"
#include "tools/agorad/agent/protected_ports.hpp"
#include "tools/agorad/agent/resources_flag.hpp"
#include "tools/agorad/security/secure_start.hpp"
#include "tools/agorad/work_directory.hpp"
#include "tools/version/version.hpp"
#include "actors/doctor/node_probe.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <sys/stat.h>
#include <sys/utsname.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <unistd.h>

namespace agora {

/// A time, or `forever`.
template <>
struct setting_codec<std::optional<std::chrono::seconds>> {
  using limit = std::optional<std::chrono::seconds>;
  using time_codec = setting_codec<std::chrono::seconds>;
  static constexpr std::string_view type_name = "TIME";

  static result<limit> parse(std::string_view text) {
    if (text == "forever")
      return limit{};
    auto time = time_codec::parse(text);
    if (!time)
      return time.error();
    return limit{*time};
  }

  static std::string render(const limit& time) {
    return time ? time_codec::render(*time) : "forever";
  }
};

namespace {

// A custom executor may run for each task, and each keeps a session.
constexpr uint32_t agent_connections = 1'024;

// Where executors, which run on this machine, reach it.
node_address local_address(const node_address& listen, uint16_t port) {
  if (listen.host == "0.0.0.0")
    return {"127.0.0.1", port};
  if (listen.host == "::")
    return {"::1", port};
  return {listen.host, port};
}

result<fetcher_settings> make_fetcher_settings(byte_size cache) {
  auto shim = default_shim_program();
  if (!shim)
    return shim.error();
  fetcher_settings fetcher{
    shim->replace_filename("agora-fetch"), cache.bytes, {}};
  if (::access(fetcher.program.c_str(), X_OK) != 0)
    logfmt::warn(
      "fetcher is missing: tasks with downloads or archives will fail path={}",
      fetcher.program.string());
  for (const auto* name : {"http_proxy", "HTTP_PROXY", "https_proxy",
                           "HTTPS_PROXY", "no_proxy", "NO_PROXY",
                           "SSL_CERT_DIR", "SSL_CERT_FILE"})
    if (const auto* value = std::getenv(name))
      fetcher.environment.emplace_back(name, value);
  return fetcher;
}

/// Empty if libmesos.so was not built.
std::string java_library_beside(const std::filesystem::path& program) {
  std::error_code ignored;
  return std::filesystem::canonical(
    program.parent_path() / "../lib/libmesos.so", ignored);
}

result<agent_options> make_options(const agent_node_settings& settings,
                                   const std::filesystem::path& work_dir,
                                   uint16_t port) {
  if (auto ms = settings.use_interval.count();
      ms != 0 && (ms < 100 || ms > 60'000))
    return fail(errc::invalid_config, "use-interval: 0s, or from 100ms to 1m");
  if (settings.timeouts.shutdown_notice >= settings.timeouts.shutdown)
    return fail(errc::invalid_config,
                "shutdown-notice: less than shutdown-timeout, so that tasks "
                "get a grace period");
  auto headroom = settings.gc.disk_headroom;
  if (!(headroom >= 0 && headroom <= 1))
    return fail(errc::invalid_config,
                "sandbox-disk-headroom: a fraction of the "
                "disk, from 0 to 1");
  if (const auto& to = settings.otlp; to != otlp::receiver{})
    if (auto call = otlp::prepare_post(to); !call)
      return call.error();
  auto host = detect_host(work_dir);
  if (!host)
    return host.error();
  auto wanted = expand_resources_flag(settings.resources);
  if (!wanted)
    return wanted.error();
  auto offered = agent_resources(*wanted, *host);
  if (!offered)
    return fail(errc::invalid_config, "resources: " + text_of(offered.error()));
  auto written = expand_file_value(settings.attributes, ';');
  if (!written)
    return fail(errc::invalid_config,
                "attributes: " + text_of(written.error()));
  auto attributes = parse_attributes(*written);
  if (!attributes)
    return fail(errc::invalid_config,
                "attributes: " + text_of(attributes.error()));
  auto fetcher = make_fetcher_settings(settings.fetcher_cache);
  if (!fetcher)
    return fetcher.error();
  agent_options options;
  if (auto domain = parse_domain(settings.domain))
    *options.info.mutable_domain() = std::move(*domain);
  else if (!settings.domain.empty())
    return std::move(domain.error());
  options.fetcher = std::move(*fetcher);
  options.masters = settings.masters;
  options.work_dir = work_dir;
  auto address = settings.common.advertised_at(port);
  options.info.set_hostname(address.host);
  options.info.set_port(address.port);
  if (utsname machine{}; ::uname(&machine) == 0)
    options.machine_name = machine.nodename;
  *options.info.mutable_resources() = resources_to_wire(*offered);
  *options.info.mutable_attributes() = std::move(*attributes);
  options.software = full_version("agorad agent");
  options.own_address = local_address(settings.common.listens_at(), port);
  options.timeouts = settings.timeouts;
  options.use_interval = settings.use_interval;
  options.gc = settings.gc;
  options.gc.interval = std::clamp(settings.gc.age, std::chrono::seconds{1},
                                   settings.gc.interval);
  if (auto retention = settings.gc.volume_retention;
      retention && retention->count() > 0)
    options.gc.interval = std::min(options.gc.interval, *retention);
  logfmt::info("agent offers resources=\"{}\"", to_string(*offered));
  return options;
}

gateway_options make_gateway_options(const agent_actor& agent,
                                     const std::string& software) {
  gateway_options options;
  options.admission.software = software;
  options.admission.kinds = {session::EXECUTOR, session::TOOL};
  options.admission.sessions_limit = agent_options{}.limits.sessions;
  options.services[session::EXECUTOR]
    = bind_owner<session::ExecutorToAgent>(agent);
  options.services[session::TOOL] = bind_owner<session::ToolRequests>(agent);
  return options;
}

/// Ends the node when its disk has failed. The disk writes on for a moment when
/// the node is gone, and may fail then.
class disk_failure {
public:
  explicit disk_failure(node_control& control) : control_(&control) {
    // nop
  }

  /// Any thread.
  void report(const status& why) {
    std::lock_guard guard{mutex_};
    if (control_ != nullptr)
      control_->fail_node(why);
  }

  void node_ends() {
    std::lock_guard guard{mutex_};
    control_ = nullptr;
  }

private:
  std::mutex mutex_;
  node_control* control_;
};

bool on_same_disk(const std::filesystem::path& one,
                  const std::filesystem::path& other) {
  struct stat first {};
  struct stat second {};
  return ::stat(one.c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0
         && first.st_dev == second.st_dev;
}

/// Opens the agent's store. On a full disk, it frees sandboxes of ended tasks:
/// down to the headroom, and further while the store still lacks room.
result<std::unique_ptr<store>> open_agent_store(const agent_options& options,
                                                byte_size write_buffer) {
  rocksdb_settings settings;
  settings.write_buffer_bytes = write_buffer.bytes;
  // The store is read only at the start. Afterwards, a larger cache would just
  // fill with the indexes of tables that have long been deleted.
  settings.block_cache_bytes = size_t{1} << 20;
  settings.kind = "agent";
  auto path = (options.work_dir / "data").string();
  auto opened = open_rocksdb_store(path, settings);
  if (!on_same_disk(path, sandbox_root(options.work_dir)))
    return opened;
  for (auto gc = options.gc;
       !opened && code_of(opened.error()) == errc::store_full
       && gc.disk_headroom < 2;
       gc.disk_headroom = std::max(2 * gc.disk_headroom, 0.01))
    if (collect_sandboxes_offline(options.work_dir, gc) > 0)
      opened = open_rocksdb_store(path, settings);
  return opened;
}

/// Tasks of other users fail unless they can reach their sandboxes.
void warn_if_unreachable(const std::filesystem::path& work_dir) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  for (auto at = fs::canonical(work_dir, ignored);
       ::geteuid() == 0 && at.has_relative_path(); at = at.parent_path())
    if ((fs::status(at, ignored).permissions() & fs::perms::others_exec)
        == fs::perms::none)
      logfmt::warn("tasks of other users may not reach their sandboxes; allow "
                   "it with chmod o+x path={}",
                   at.string());
}

/// Ends the node once the agent has stopped its tasks.
void stop_with_tasks(node_control& control, const agent_actor& agent) {
  agent->attach_functor([&control](const caf::error& why) {
    if (why == caf::exit_reason::user_shutdown)
      control.stop(0);
  });
  caf::anon_send(agent, agent_stop{"", true});
}

bool has_containers(const std::filesystem::path& work_dir) {
  std::error_code error;
  for (std::filesystem::directory_iterator at{run_directory(work_dir), error};
       !error && at != end(at); at.increment(error))
    if (at->path().extension() == ".state")
      return true;
  return false;
}

/// Tasks must be stopped also on a machine that has lost the agent's address.
/// The masters are still told that address, and never one of loopback.
void avoid_lost_address(cluster_node_settings& settings) {
  const auto listen = settings.listens_at();
  if (!tcp_listen(listen.host, 0)) {
    settings.advertise = settings.advertised_at(listen.port);
    settings.listen = listen_address{{"127.0.0.1", listen.port}};
  }
  if (settings.http_listen && !tcp_listen(settings.http_listen->host, 0))
    settings.http_listen->host = "127.0.0.1";
}

result<std::shared_ptr<container_host>> make_agent_host(const agent_node_settings& settings, bool starts_tasks, agent_options& options, const std::shared_ptr<master_link>& masters) {
  auto ports = protected_ports(settings);
  if (!ports)
    return ports.error();
  auto flags = settings.isolation;
  flags.starts_tasks = starts_tasks;
  flags.settings.ports = std::move(*ports);
  flags.settings.write_image_ticket = image_ticket_writer(masters);
  return make_container_host(flags, options);
}

result<running_node> start(const agent_node_settings& settings,
                           const std::filesystem::path& work_dir,
                           bound_socket listener, std::unique_ptr<store>& disk,
                           caf::actor_system& system, node_control& control) {
  auto options = make_options(settings, work_dir, listener.port);
  if (!options)
    return options.error();
  auto opened = open_agent_store(*options, settings.write_buffer);
  if (!opened)
    return opened.error();
  track_masters(settings.masters, work_dir / seen_masters_file);
  auto security
    = secure_agent(settings.common, work_dir, settings.masters, system);
  if (!security)
    return security.error();
  auto guard = options->guard = guard_of(*security);
  options->executor_key = *security ? (*security)->executor_key : "";
  if (auto err = prepare_cgroups(settings.isolation, *options))
    return err;
  auto containers = make_agent_host(settings, !settings.stops_tasks, *options, *security ? (*security)->masters() : nullptr);
  if (!containers)
    return containers.error();
  disk = std::move(*opened);
  warn_if_unreachable(work_dir);
  note_port(work_dir, settings.common.listens_at().port, listener);
  auto http = open_http_port(settings.common, work_dir,
                             {agent_http_port, true, settings.masters});
  if (!http)
    return http.error();
  http->guard = guard;
  options->http_address = local_address(
    settings.common.http_listen.value_or(settings.common.listens_at()),
    http->address.port);
  options->ip = mesos::numeric_address(options->info.hostname());
  options->java_library = java_library_beside(options->fetcher.program);
  if (auto err = check_kernel_features())
    return err;
  auto link = system.spawn(tcp_link, tcp_link_options{});
  auto seams = make_agent_seams(system, *options, link, std::move(*containers));
  if (!seams)
    return seams.error();
  seams->checkpoints = disk.get();
  seams->transfers
    = make_rsync_host(system, &node_network::of(system), work_dir,
                      settings.common.advertised_at(listener.port).port);
  auto failure = std::make_shared<disk_failure>(control);
  seams->writer
    = spawn_checkpoint_writer(system, *disk, [failure](const status& why) {
        failure->report(why);
      });
  auto writer = seams->writer;
  if (!settings.otlp.url.empty())
    seams->shipper = std::make_shared<log_shipper>(
      system, work_dir, std::bind_front(otlp::post, settings.otlp),
      seams->clock);
  auto complete = [shipping = seams->shipper ? seams->shipper->report : nullptr,
                   network = seams->network](doctor::NodeReport& report) {
    if (network)
      report.mutable_firewall()->ParseFromString(network->firewall_report());
    if (shipping)
      report.set_log_shipping_problem(shipping->problem());
  };
  std::vector disks{work_dir, sandbox_root(work_dir)};
  if (auto offered = resources_from_wire(options->info.resources()))
    for (const auto& source : sources_of(*offered))
      disks.emplace_back(source.root);
  auto probe = std::make_shared<doctor::node_probe>(disks, complete);
  auto probe_timer = probe->spawn_timer(system);
  options->node_report = std::bind_front(&doctor::node_probe::answer, probe);
  auto software = options->software;
  auto agent = spawn_agent(system, std::move(*options), std::move(*seams));
  if (!agent)
    return agent.error();
  end_with_actor(control, *agent);
  auto entrance = system.spawn(gateway, make_gateway_options(*agent, software));
  const auto& host = settings.common.listens_at().host;
  auto open = open_gate(system, entrance, std::move(listener), guard);
  if (!open)
    return open.error();
  auto api = mesos::serve_agent(std::move(*http), system, *agent, work_dir);
  if (!api)
    return api.error();
  logfmt::info("agent up listen={} work_dir={}",
               to_string(node_address{host, *open}), work_dir.string());
  running_node node;
  node.on_signal = [&control, agent = *agent](int signal) {
    if (signal == SIGUSR1)
      stop_with_tasks(control, agent);
    return signal == SIGUSR1;
  };
  if (settings.stops_tasks)
    stop_with_tasks(control, *agent);
  node.shut_down
    = [&system, link, writer, agent = *agent, entrance, port = *open, failure,
       probe_timer, api = std::move(*api),
       security = std::move(*security)]() mutable {
        security.reset();
        probe_timer.reset();
        failure->node_ends();
        close_gate(system, port);
        caf::anon_send_exit(entrance, caf::exit_reason::user_shutdown);
        caf::anon_send(agent, agent_stop{});
        caf::anon_send_exit(link, caf::exit_reason::user_shutdown);
        caf::anon_send_exit(writer, caf::exit_reason::user_shutdown);
        api.reset();
      };
  return node;
}

} // namespace

void add_agent_options(command& cmd, agent_node_settings& settings) {
  auto& timeouts = settings.timeouts;
  cmd.option("--master", settings.masters,
             "masters of the cluster, HOST:PORT[,HOST:PORT...]");
  add_cluster_node_options(cmd, settings.common, "agent",
                           "checkpoints and sandboxes",
                           "executors and the admin tool");
  add_http_options(cmd, settings.common, agent_http_port);
  cmd.option("--resources", settings.resources,
             "what to offer, as cpus:4;mem:1024;ports:[31000-32000]; what is "
             "not named is detected");
  cmd.option("--attributes", settings.attributes,
             "what the machine is, as rack:r1;ssd:true");
  cmd.option("--domain", settings.domain, "its fault domain, as REGION/ZONE");
  cmd.option("--executor-registration-timeout", timeouts.executor_registration,
             "for a custom executor to subscribe after its start");
  cmd.option("--executor-reregistration-timeout",
             timeouts.executor_reregistration,
             "for custom executors to come back after a restart of the agent");
  cmd.option("--executor-shutdown-grace", timeouts.executor_shutdown_grace,
             "for an executor to end when it is told to");
  cmd.option("--executor-recovery-timeout", timeouts.executor_recovery,
             "how long executors live on without their agent");
  cmd.option("--kill-grace", timeouts.kill_grace,
             "between SIGTERM and SIGKILL, unless the task names its own");
  cmd.option("--shutdown-notice", timeouts.shutdown_notice,
             "for frameworks to move their tasks when the machine shuts down");
  cmd.option("--shutdown-timeout", timeouts.shutdown,
             "from the start of that shutdown until SIGKILL for all tasks");
  cmd.option("--use-interval", settings.use_interval,
             "how often the tasks' use is read for the history; 0s: never");
  cmd.option("--sandbox-age", settings.gc.age,
             "how long sandboxes of ended tasks are kept");
  cmd.option("--sandbox-disk-headroom", settings.gc.disk_headroom,
             "fraction of the disk to keep free by removing them earlier");
  cmd.option("--volume-retention", settings.gc.volume_retention,
             "how long deleted or replaced data is kept, unless it is purged");
  cmd.option("--fetcher-cache-size", settings.fetcher_cache,
             "disk space for each user's cached downloads; 0: no cache");
  cmd.option("--write-buffer", settings.write_buffer,
             "memory for writing its database; up to three of these are in use");
  cmd.option("--otlp-logs", settings.otlp.url,
             "send tasks' output to this URL, as http://HOST:4318/v1/logs");
  cmd.option("--otlp-headers-file", settings.otlp.headers_file,
             "headers for that receiver, one NAME: VALUE a line");
  cmd.option("--otlp-ca-file", settings.otlp.ca_file,
             "that receiver's CAs, in place of the system's");
  add_isolation_options(cmd, settings.isolation);
  add_agent_security_options(cmd, settings.common.security);
  add_node_options(cmd, settings.common.node);
  cmd.accept_config_file();
}

result<agent_options> probe_agent(const agent_node_settings& settings,
                                  const std::filesystem::path& work_dir) {
  auto options = make_options(settings, work_dir, 0);
  if (!options)
    return options;
  if (auto host = make_agent_host(settings, false, *options, nullptr); !host)
    return host.error();
  return options;
}

int run_agent_node(agent_node_settings settings) {
  if (settings.stops_tasks
      && !has_containers(work_dir_of(settings.common, "agent")))
    return 0;
  infer_security(settings.common.security,
                 work_dir_of(settings.common, "agent"));
  if (auto host = settings.common.security.is_closed()
                    ? own_address_towards(settings.masters.front())
                    : "";
      !host.empty())
    settings.common.listen_by_default.host = host;
  if (settings.stops_tasks)
    avoid_lost_address(settings.common);
  settings.common.node.program = "agorad agent";
  settings.common.node.connections = agent_connections;
  // Lives until every actor has ended.
  std::unique_ptr<store> disk;
  return run_cluster_node(
    settings.common, "agent",
    [&](const std::filesystem::path& work_dir, bound_socket listener,
        caf::actor_system& system, node_control& control) {
      return start(settings, work_dir, std::move(listener), disk, system,
                   control);
    });
}

} // namespace agora
