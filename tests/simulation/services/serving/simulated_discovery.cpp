// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/serving/simulated_discovery.hpp"

#include "runtime/contract/balancer_keys.hpp"

#include <caf/send.hpp>

#include <algorithm>

namespace agora::simulation {

/// One HTTP request. The scheduler writes its answer here.
struct simulated_discovery::exchange : http_reply {
  void send(http_response answer) override {
    response = std::move(answer);
  }

  void begin_stream(http_fields) override {
  }

  void write(std::shared_ptr<const std::string> part) override {
    unread += *part;
  }

  bool is_open() const override {
    return !is_over;
  }

  discovery::exchange_tag tag;
  process_number server = no_process;
  world::duration timeout{};
  world::time_point heard_at;
  std::optional<http_response> response;
  std::string unread;
  bool is_over = false;
};

simulated_discovery::simulated_discovery(world& sim,
                                         managed_processes& schedulers,
                                         app_processes& processes,
                                         proxy_model& proxy)
  : sim_(sim),
    schedulers_(schedulers),
    processes_(processes),
    proxy_(proxy),
    machine_({{}, 1, {"haproxy"}, "http://balancer:1", "1"}, {}, sim.now()) {
  const std::vector<std::string> roots{"http://root-a:1", "http://root-b:1"};
  sources_.emplace(0, source{&schedulers.service_of(""), {roots, "balancer"}});
  tick();
}

void simulated_discovery::tick() {
  sim_.after(discovery::check_table::round_interval, [this] {
    tick();
  });
  if (is_stopped)
    return;
  follow_tenants();
  for (auto& [number, from] : sources_)
    follow(number, from);
  run_probes();
  if (auto batch = machine_.take_batch(0, sim_.now())) {
    proxy_.apply(*batch);
    discovery::output_report report;
    report.keys = {balancer_keys::allow};
    proxy_.report_use(sim_.now(), report);
    if (proxy_.meter && proxy_.meter->is_due(sim_.now()))
      report.traffic = proxy_.meter->finish(sim_.now());
    machine_.take_report(0, std::move(report), sim_.now());
  }
}

void simulated_discovery::follow_tenants() {
  if (!machine_.sources().front().is_live)
    return;
  for (const auto& one : machine_.sources()) {
    if (!one.root)
      continue;
    // Simulated schedulers announce no address, or standbys would dial it.
    auto& tenant = schedulers_.service_of(one.framework);
    const auto* active = tenant.active();
    if (active == nullptr)
      continue;
    if (!sources_.contains(one.number))
      sources_.emplace(
        one.number,
        source{&tenant, {{active->url}, "balancer", one.framework}});
    if (auto& from = sources_.at(one.number);
        std::exchange(from.url, active->url) != active->url)
      from.follower.move_to(from.url, sim_.now());
  }
}

void simulated_discovery::follow(size_t number, source& from) {
  std::erase_if(from.open, [&](const auto& open) {
    // A scheduler ends a stream by dropping it.
    if (open.use_count() == 1 && !open->response)
      open->response = http_response{200, {}};
    return open->is_over = receive(from, *open);
  });
  if (auto update = from.follower.take_update()) {
    auto resolve = [this](auto& holder) {
      for (auto& one : *holder.mutable_instances()) {
        one.set_address(one.host());
        if (one.has_task_address())
          discovery::route_to_task(one, one.task_address());
        if (sim_.is_verbose())
          sim_.say("catalog: " + one.ShortDebugString());
      }
    };
    if (update->snapshot)
      std::ranges::for_each(*update->snapshot->mutable_services(), resolve);
    std::ranges::for_each(update->changes, resolve);
    if (!update->error.empty())
      sim_.say("discovery: " + update->error);
    update->source = number;
    if (auto bad = machine_.take_update(std::move(*update)))
      sim_.violated("discovery: " + describe(bad));
  }
  if (auto report = machine_.take_source_report(number))
    from.follower.set_report(std::move(*report));
  for (auto& request : from.follower.take_requests(sim_.now()))
    send(from, std::move(request));
}

void simulated_discovery::send(source& from, discovery::source_request what) {
  const auto* server = from.framework->listener_of(what.request.target);
  if (server == nullptr)
    return from.follower.take_answer(
      what.tag, fail(errc::unreachable, "connection refused"), sim_.now());
  const auto& open = from.open.emplace_back(std::make_shared<exchange>());
  open->tag = what.tag;
  open->server = server->process;
  open->timeout = what.timeout;
  open->heard_at = sim_.now();
  what.request.target.erase(0, server->url.size());
  caf::anon_send(server->actor,
                 kit::api_request{std::move(what.request), open});
}

bool simulated_discovery::receive(source& from, exchange& open) {
  auto now = sim_.now();
  if (!open.unread.empty()) {
    open.heard_at = now;
    from.follower.take_data(open.tag, std::exchange(open.unread, {}), now);
  }
  if (open.response)
    from.follower.take_answer(open.tag, *open.response, now);
  else if (!sim_.lives(open.server))
    from.follower.take_answer(open.tag,
                              fail(errc::unreachable, "connection reset"), now);
  else if (now >= open.heard_at + open.timeout)
    from.follower.take_answer(open.tag, fail(errc::timeout, "no answer"), now);
  else
    return open.tag.attempt != from.follower.attempt();
  return true;
}

void simulated_discovery::run_probes() {
  if (!probed_.empty())
    machine_.take_probe_results(std::exchange(probed_, {}), sim_.now());
  for (const auto& probe : machine_.take_probes(sim_.now())) {
    auto best = probe_outcome::no_connection;
    for (auto port : probe.ports)
      best = std::min(best, processes_.connect(probe.address, port).what);
    auto is_prompt
      = best == probe_outcome::answered || best == probe_outcome::refused;
    const uint32_t page_status
      = best == probe_outcome::answered && !probe.request.empty() ? 200 : 0;
    sim_.after(is_prompt ? world::duration{} : probe.timeout,
               [this, id = probe.id, best, page_status] {
                 probed_.push_back({id, best, page_status});
               });
  }
}

} // namespace agora::simulation
