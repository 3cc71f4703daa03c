// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/runs/discovery_run.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/http/http_client.hpp"
#include "runtime/http/http_server.hpp"
#include "runtime/node/node_program.hpp"
#include "tests/agora-load/cluster/scheduler_process.hpp"
#include "tests/agora-load/emulation/emulated_processes.hpp"
#include "tests/agora-load/runs/runs.hpp"

#include <csignal>
#include <cstdio>
#include <thread>

namespace agora::load {

namespace {

constexpr uint32_t few_services = 10;

std::string loopback_address(const bound_socket& socket) {
  return "127.0.0.1:" + std::to_string(socket.port);
}

double wall_milliseconds() {
  return std::chrono::duration<double, std::milli>{
    std::chrono::system_clock::now().time_since_epoch()}
    .count();
}

json_value held_app(const std::string& name, uint32_t instances) {
  return json_object{
    {"id", "/" + name},
    {"cmd", std::string{emulated_processes::held_command}},
    {"instances", instances},
    {"cpus", 0.1},
    {"mem", 8},
    {"labels", json_object{{"HAPROXY_0_VHOST", name + ".example"}}}};
}

/// The agents are emulated. Only the app /probe gets requests, and this process
/// answers them at its port.
class discovery_run {
public:
  discovery_run(load_cluster& cluster, const discovery_load_settings& settings,
                scheduler_process scheduler)
    : cluster_(cluster), settings_(settings), scheduler_(std::move(scheduler)) {
    // nop
  }

  discovery_run(const discovery_run&) = delete;
  discovery_run& operator=(const discovery_run&) = delete;

  /// HAProxy would outlive a kill.
  ~discovery_run() {
    if (!discovery_)
      return;
    ::kill(discovery_->pid(), SIGTERM);
    for (int i = 0; i < 2'000 && !discovery_->end(); ++i)
      std::this_thread::sleep_for(std::chrono::milliseconds{10});
  }

  result<json_value> run() {
    if (auto failed = start())
      return failed;
    auto few = std::min(few_services, settings_.services);
    json_value figures = json_object{};
    for (auto [name, first, end] : {std::tuple{"among_10", 0U, few},
                                    {"among_all", few, settings_.services}}) {
      auto failed = create_services(first, end);
      auto measured = failed ? failed : measure();
      if (!measured)
        return measured;
      figures.set(name, std::move(*measured));
    }
    return figures;
  }

private:
  status start() {
    for (auto* socket : {&api_, &proxy_, &probe_}) {
      auto bound
        = (socket == &probe_ ? tcp_listen : tcp_reserve)("127.0.0.1", 0);
      if (!bound)
        return bound.error();
      *socket = std::move(*bound);
    }
    http_server_options options;
    options.any_host = true;
    auto server = http_server::start(probe_.socket.take(), options,
                                     [](const auto&, const auto& reply) {
                                       reply->send({});
                                     });
    if (!server)
      return server.error();
    server_ = std::move(*server);
    auto program = child_program::start(
      "discovery", beside_this_program("agorad"),
      {"discovery", "--services", scheduler_.url, "--haproxy", "--http-listen",
       loopback_address(proxy_), "--service-host", settings_.service_host,
       "--listen", loopback_address(api_), "--work-dir",
       cluster_.file("discovery"), "--end-with-parent",
       std::to_string(getpid())},
      cluster_.file("discovery.log"));
    if (!program)
      return program.error();
    discovery_ = std::move(*program);
    auto app = held_app("probe", 0);
    app.set("requirePorts", true).set("ports", json_array{probe_.port});
    auto answer = scheduler_.ask("POST", "/v2/apps", app);
    return answer ? status{} : answer.error();
  }

  double metric(const std::string& name) const {
    auto answer = http_exchange(
      {"GET", "http://" + loopback_address(api_) + "/metrics", {}, {}, {}}, {});
    auto key = "\nagora_discovery_" + name + " ";
    auto at = answer ? answer->body.find(key) : std::string::npos;
    return at != std::string::npos ? std::atof(&answer->body[at + key.size()])
                                   : 0;
  }

  /// Waits until HAProxy has `count` services, the probe among them.
  status await_catalog(uint32_t count, uint32_t instances) {
    return cluster_.wait([&]() -> std::optional<std::string> {
      std::this_thread::sleep_for(std::chrono::milliseconds{100});
      if (auto ended = discovery_->end())
        return ended;
      if (metric("ready_instances") != instances)
        return "instances are starting";
      auto listed = scheduler_.ask("GET", "/agora/endpoints");
      if (!listed
          || std::ranges::count_if((*listed)["services"].items(),
                                   [](const json_value& one) {
                                     return !one["balancers"].items().empty();
                                   })
               != count)
        return "HAProxy lacks services";
      return std::nullopt;
    });
  }

  status create_services(uint32_t first, uint32_t end) {
    for (auto next = first; next < end;) {
      json_array apps;
      for (; next < end && apps.size() < 500; ++next)
        apps.push_back(
          held_app("app-" + std::to_string(next), settings_.instances));
      if (auto answer = scheduler_.ask("PUT", "/v2/apps", apps); !answer)
        return answer.error();
    }
    return await_catalog(end + 1, end * settings_.instances);
  }

  template <class Condition>
  status poll_until(const char* what, Condition holds) const {
    for (auto begin = std::chrono::steady_clock::now(); !holds();
         std::this_thread::sleep_for(std::chrono::microseconds{300}))
      if (seconds_since(begin) > 60)
        return fail(errc::timeout, what);
    return {};
  }

  status scale_probe(uint32_t instances) const {
    auto answer = scheduler_.ask("PUT", "/v2/apps/probe?force=true",
                                 json_object{{"instances", instances}});
    return answer ? status{} : answer.error();
  }

  json_array probe_tasks() const {
    auto listed = scheduler_.ask("GET", "/v2/apps/probe/tasks");
    return listed ? (*listed)["tasks"].items() : json_array{};
  }

  /// Starts and stops the probe's instance.
  status run_round(std::vector<double>& from_ready,
                   std::vector<double>& from_request) const {
    if (auto failed = cluster_.check_signals())
      return failed;
    auto asked_at = wall_milliseconds();
    auto failed = scale_probe(1);
    if (!failed)
      failed = poll_until("the probe is not routed", [&] {
        auto answer = http_exchange({"GET",
                                     "http://" + loopback_address(proxy_),
                                     {{"Host", "probe.example"}},
                                     {},
                                     {}},
                                    {});
        return answer && answer->status == 200;
      });
    auto routed_at = wall_milliseconds();
    from_request.push_back(routed_at - asked_at);
    for (const auto& task : probe_tasks())
      if (auto ready_at = service::parse_time(task["startedAt"].text()))
        from_ready.push_back(routed_at - static_cast<double>(*ready_at));
    if (!failed)
      failed = scale_probe(0);
    return failed ? failed : poll_until("the probe does not end", [&] {
      return probe_tasks().empty();
    });
  }

  result<json_value> measure() const {
    auto counters = [&] {
      auto used = read_usage(discovery_->pid());
      return std::array{
        metric("haproxy_reloads_total"), metric("haproxy_updates_total"),
        metric("haproxy_update_delay_seconds_total") * 1000,
        used ? static_cast<double>(used->cpu.count()) / 1000 : 0};
    };
    std::vector<double> from_ready;
    std::vector<double> from_request;
    auto before = counters();
    for (uint32_t round = 0; round < settings_.rounds; ++round)
      if (auto failed = run_round(from_ready, from_request))
        return failed;
    auto after = counters();
    auto used = read_usage(discovery_->pid());
    if (from_ready.empty() || !used)
      return fail(errc::conflict, "nothing was measured");
    return json_object{
      {"ready_to_routed_p50_ms", quantile_of(from_ready, 0.5)},
      {"ready_to_routed_p99_ms", quantile_of(from_ready, 0.99)},
      {"scale_to_routed_p50_ms", quantile_of(from_request, 0.5)},
      {"scale_to_routed_p99_ms", quantile_of(from_request, 0.99)},
      {"update_ms", rounded((after[2] - before[2]) / (after[1] - before[1]))},
      {"cpu_ms_per_round", rounded((after[3] - before[3]) / settings_.rounds)},
      {"reloads", after[0] - before[0]},
      {"rss_bytes", used->resident_bytes}};
  }

  load_cluster& cluster_;
  const discovery_load_settings& settings_;
  scheduler_process scheduler_;
  bound_socket api_;
  bound_socket proxy_;
  bound_socket probe_;
  std::unique_ptr<http_server> server_;
  std::optional<child_program> discovery_;
};

} // namespace

int run_discovery(const discovery_load_settings& settings) {
  block_signals();
  if (settings.rounds == 0 || settings.services > 10'000
      || settings.instances > 100)
    return report_failure(fail(
      errc::invalid_config,
      "--rounds: at least 1; --services: up to 10000; --instances: up to 100"));
  load_settings how;
  how.agents = settings.services * settings.instances / 100 + 4;
  how.on_loopback = true;
  auto cluster = load_cluster::start(how);
  if (!cluster)
    return report_failure(cluster.error());
  if (auto err = (*cluster)->start_agents(how.agents))
    return report_failure(err);
  auto scheduler = scheduler_process::start(**cluster, "services");
  if (!scheduler)
    return report_failure(scheduler.error());
  auto figures
    = discovery_run{**cluster, settings, std::move(*scheduler)}.run();
  if (!figures)
    return report_failure(figures.error());
  figures->set("services", settings.services)
    .set("instances", settings.instances);
  std::puts(to_json(*figures).c_str());
  return 0;
}

} // namespace agora::load
