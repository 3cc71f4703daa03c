// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/http_client.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/node/descriptor_limit.hpp"
#include "runtime/node/node_program.hpp"
#include "tests/agora-load/emulation/emulated_processes.hpp"
#include "tests/agora-load/emulation/latency_histogram.hpp"
#include "tests/agora-load/runs/http_framework.hpp"
#include "tests/agora-load/runs/runs.hpp"

#include "agora/v1/operator/master.pb.h"

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <future>

namespace agora::load {

namespace {

class http_run {
public:
  http_run(load_cluster& cluster, node_address master)
    : cluster_(cluster), master_(std::move(master)) {
    // nop
  }

  status hold_streams(uint32_t count) {
    v1::master::Call subscribe;
    subscribe.set_type(v1::master::Call::SUBSCRIBE);
    auto request = api_connection::request("/api/v1", subscribe);
    std::vector<api_connection> streams;
    // The first starts the threads and the feed.
    auto before = cluster_.master_usage();
    while (streams.size() <= count) {
      auto stream = api_connection::open(master_);
      if (!stream)
        return std::move(stream.error());
      if (!stream->send(request)
          || !stream->read_head().value_or("").starts_with("HTTP/1.1 200"))
        return fail(errc::conflict, "stream " + std::to_string(streams.size())
                                      + " was refused");
      streams.push_back(std::move(*stream));
      if (streams.size() == 1)
        before = cluster_.master_usage();
    }
    auto after = cluster_.master_usage();
    if (!before || !after)
      return before ? after.error() : before.error();
    figures.set("streams", count);
    figures.set("bytes_per_stream",
                rounded((static_cast<double>(after->resident_bytes)
                         - static_cast<double>(before->resident_bytes))
                        / std::max(count, 1U)));
    return {};
  }

  status compare_launches() {
    const auto& settings = cluster_.settings();
    auto share
      = (settings.tasks + settings.frameworks - 1) / settings.frameworks;
    auto tasks = share * settings.frameworks;
    auto begin = std::chrono::steady_clock::now();
    if (auto bad = cluster_.launch_tasks({tasks, "true"}))
      return bad;
    figures.set("actor_tasks_per_second",
                rounded(static_cast<double>(tasks) / seconds_since(begin)));
    if (auto bad = cluster_.settle())
      return bad;
    begin = std::chrono::steady_clock::now();
    std::vector<std::future<status>> frameworks(settings.frameworks);
    for (auto& one : frameworks)
      one = std::async(std::launch::async, run_http_framework, master_,
                       launch_share{share, "true"});
    status failed;
    for (auto& one : frameworks)
      if (auto bad = one.get())
        failed = bad;
    figures.set("http_tasks_per_second",
                rounded(static_cast<double>(tasks) / seconds_since(begin)));
    return failed;
  }

  status read_state() {
    const auto& settings = cluster_.settings();
    if (auto bad = cluster_.launch_tasks(
          {.tasks = settings.tasks,
           .command = std::string{emulated_processes::held_command},
           .to_the_end = false}))
      return bad;
    // The first probe waits behind what is left of the launches.
    for (int round = 0; round < 2; ++round)
      if (auto bad = probe("idle"))
        return bad;
    if (auto bad = time_state("state", {"GET", url("/state"), {}, {}, {}}))
      return bad;
    for (const std::string codec : {"json", "x-protobuf"})
      if (auto bad = time_state(codec == "json" ? "get_state_json"
                                                : "get_state_protobuf",
                                {"POST",
                                 url("/api/v1"),
                                 {{"Content-Type", "application/json"},
                                  {"Accept", "application/" + codec}},
                                 R"({"type":"GET_STATE"})",
                                 {}}))
        return bad;
    std::atomic<bool> done = false;
    auto reader = std::async(std::launch::async, [&] {
      while (!done && fetch({"GET", url("/state"), {}, {}, {}})) {
        // nop
      }
      return done.load();
    });
    auto bad = probe("reading");
    done = true;
    return reader.get() ? bad : fail(errc::io_failed, "the state was not read");
  }

  json_value figures{json_object{}};

private:
  std::string url(const char* path) const {
    return "http://" + to_string(master_) + path;
  }

  /// The bytes of the answer.
  static result<size_t> fetch(http_request request) {
    size_t bytes = 0;
    http_client_options options;
    options.on_data = [&](std::string_view part) {
      bytes += part.size();
      return true;
    };
    auto response = http_exchange(std::move(request), options);
    if (!response || response->status != 200)
      return response ? fail(errc::conflict, response->body) : response.error();
    return bytes;
  }

  status time_state(const std::string& name, const http_request& request) {
    std::array<double, 5> seconds{};
    for (auto& one : seconds) {
      auto begin = std::chrono::steady_clock::now();
      auto bytes = fetch(request);
      if (!bytes)
        return std::move(bytes.error());
      one = seconds_since(begin);
      figures.set(name + "_bytes", *bytes);
    }
    std::ranges::sort(seconds);
    figures.set(name + "_seconds", rounded(seconds[seconds.size() / 2]));
    return {};
  }

  /// The actor framework launches tasks one after the other.
  status probe(const std::string& name) {
    constexpr uint64_t probes = 1000;
    auto bad = cluster_.launch_tasks(
      {.tasks = std::min(probes, cluster_.settings().tasks),
       .command = "true",
       .in_flight = 1});
    auto counted = bad ? bad : cluster_.tally();
    if (!counted)
      return std::move(counted.error());
    latency_histogram latencies;
    latencies.add(counted->accept_to_running());
    figures.set(name + "_launch_p50_ms", rounded(latencies.quantile_ms(0.5)));
    figures.set(name + "_launch_p99_ms", rounded(latencies.quantile_ms(0.99)));
    return {};
  }

  load_cluster& cluster_;
  node_address master_;
};

/// Runs `part` on a cluster of its own, and adds its figures.
template <class Part>
status measure_http(const load_settings& settings, json_value& figures,
                    Part part) {
  auto cluster = load_cluster::start(settings);
  auto masters = cluster ? (*cluster)->ask_masters() : cluster.error();
  auto address = masters ? parse_address(masters->masters(0).http_address())
                         : masters.error();
  if (!address)
    return std::move(address.error());
  http_run run{**cluster, *address};
  auto bad = part(**cluster, run);
  for (const auto& [name, value] : run.figures.members())
    figures.set(name, value);
  return bad;
}

status populate(load_cluster& cluster) {
  auto bad = cluster.start_agents(cluster.settings().agents);
  return bad ? bad : cluster.start_frameworks(cluster.settings().frameworks);
}

} // namespace

int run_http(const load_settings& settings, uint32_t streams) {
  block_signals();
  static_cast<void>(raise_descriptor_limit());
  // Room for all tasks at once, and for the probes.
  auto roomy = settings;
  roomy.agents = static_cast<uint32_t>(std::max<uint64_t>(
    settings.agents, std::min(settings.tasks, tasks_limit) / 25 + 1));
  // So that one task at a time is one in the cluster.
  roomy.frameworks = 1;
  json_value figures{json_object{{"tasks", settings.tasks}}};
  auto bad = check_settings(roomy);
  if (!bad)
    bad = measure_http(settings, figures, [&](load_cluster&, http_run& run) {
      return run.hold_streams(streams);
    });
  if (!bad)
    bad = measure_http(settings, figures,
                       [](load_cluster& cluster, http_run& run) {
                         auto failed = populate(cluster);
                         return failed ? failed : run.compare_launches();
                       });
  if (!bad)
    bad
      = measure_http(roomy, figures, [](load_cluster& cluster, http_run& run) {
          auto failed = populate(cluster);
          return failed ? failed : run.read_state();
        });
  if (bad)
    return report_failure(bad);
  std::puts(to_json(figures).c_str());
  return 0;
}

} // namespace agora::load
