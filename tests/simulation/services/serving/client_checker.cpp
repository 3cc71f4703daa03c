// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/serving/client_checker.hpp"

namespace agora::simulation {

using namespace std::chrono_literals;

client_checker::client_checker(world& sim, app_processes& processes,
                               proxy_model& proxy)
  : sim_(sim), processes_(processes), proxy_(proxy) {
  tick();
}

void client_checker::excuse(const app_process& process) {
  auto& promise = promises.at(process.version.kind);
  promise.kept.erase(process.task);
  if (process.version.quality == version_quality::good)
    promise.harmed.insert(process.task);
  harmed_at_ = sim_.now();
}

size_t client_checker::count_answering(const served_app& app) {
  size_t answering = 0;
  for (const auto& server : proxy_.servers_for(app.host_name())) {
    const auto* process
      = processes_.connect(server.address, server.port).process;
    if (process == nullptr)
      continue;
    // The load_checker limits its share.
    if (process->version.kind == app.kind
        && process->version.is_bad_but_healthy())
      continue;
    // A resident instance keeps its ports, so a stale route leads to its
    // successor.
    auto may_be_bad
      = app.kind == app_kind::resident && sim_.now() < stale_until;
    if (process->version.kind != app.kind || process->port != server.port
        || (process->version.quality != version_quality::good && !may_be_bad))
      sim_.violated("wrong answer: a request for " + app.id() + " reaches "
                    + process->task + " at " + server.endpoint());
    if (auto path = process->version.restricted_path();
        !path.empty() && !proxy_.restricts(app.host_name(), path))
      sim_.violated("open path: " + path + " of " + process->task);
    ++answering;
  }
  return answering;
}

void client_checker::send_request(const served_app& app) {
  ++requests_;
  auto outcome = proxy_.forward(app.host_name());
  if (outcome != request_outcome::served
      && sim_.now() > harmed_at_ + detection_limit)
    sim_.violated("request: one for " + app.id()
                  + (outcome == request_outcome::slow
                       ? " waits for a dead or frozen machine"
                       : " fails, though an instance answers"));
}

void client_checker::tick() {
  for (const auto& [kind, promise] : promises) {
    auto answering = count_answering(promise.app);
    if (answering + promise.harmed.size() < promise.minimum)
      sim_.violated("capacity: " + std::to_string(answering) + " instances of "
                    + promise.app.id() + " answer, not "
                    + std::to_string(promise.minimum - promise.harmed.size()));
    auto killed = promise.kept;
    for (const auto* process : processes_.running(kind))
      killed.erase(process->task);
    if (!killed.empty())
      sim_.violated("needless kill: " + *killed.begin());
    if (answering > 0)
      send_request(promise.app);
  }
  sim_.after(200ms, [this] {
    tick();
  });
}

} // namespace agora::simulation
