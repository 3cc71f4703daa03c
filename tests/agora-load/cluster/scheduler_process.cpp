// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/cluster/scheduler_process.hpp"

#include "runtime/http/http_client.hpp"
#include "tests/agora-load/runs/runs.hpp"

#include <algorithm>
#include <thread>

namespace agora::load {

result<child_program> load_cluster::start_services(const std::string& name,
                                                   const node_address& listen,
                                                   bool is_root) const {
  std::string masters;
  for (const auto& master : masters_)
    masters += (masters.empty() ? "" : ",") + to_string(master);
  return child_program::start(name, beside_this_program("agorad"),
                              {"services", "--master", masters, "--listen",
                               to_string(listen), "--log-level", "warn",
                               "--root=" + to_json(is_root),
                               "--end-with-parent", std::to_string(getpid())},
                              file(name + ".log"));
}

result<scheduler_process> scheduler_process::start(load_cluster& cluster,
                                                   const std::string& name,
                                                   bool is_root) {
  auto port = tcp_reserve("127.0.0.1", 0);
  if (!port)
    return port.error();
  const node_address listen{"127.0.0.1", port->port};
  auto program = cluster.start_services(name, listen, is_root);
  if (!program)
    return program.error();
  scheduler_process started{std::move(*port), std::move(*program),
                            "http://" + to_string(listen)};
  if (auto failed = cluster.wait([&]() -> std::optional<std::string> {
        return started.ask("GET", "/v2/leader")
                 ? std::nullopt
                 : std::optional{name + " does not answer"};
      }))
    return failed;
  return started;
}

result<json_value> scheduler_process::ask(const char* method,
                                          const std::string& path,
                                          const json_value& body) const {
  const http_request request{method, url + path, {}, to_json(body), {}};
  auto response = http_exchange(request, {});
  // A scheduler that has just started defers some changes. Callers poll reads.
  auto is_deferred = [&] {
    return request.method != "GET" && response
           && !field_value(response->headers, "Retry-After").empty();
  };
  for (int tries = 0; tries < 2'000 && is_deferred(); ++tries) {
    std::this_thread::sleep_for(std::chrono::milliseconds{5});
    response = http_exchange(request, {});
  }
  if (response && response->status / 100 != 2)
    return fail(errc::conflict, path + ": " + response->body);
  return response ? parse_json(response->body) : response.error();
}

double scheduler_process::gauge(const std::string& name) const {
  auto all = ask("GET", "/metrics");
  return all ? (*all)["gauges"]["agora_services_" + name]["value"].number() : 0;
}

double quantile_of(std::vector<double> values, double share) {
  std::ranges::sort(values);
  return rounded(values.at(
    static_cast<size_t>(share * static_cast<double>(values.size() - 1))));
}

} // namespace agora::load
