// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// The network actor's slow work, which must not delay a plan: surveys of the
// machine, stale flows, drains and probes.
#include "actors/agent/network/kernel/task_sockets.hpp"
#include "actors/agent/network/network_state.hpp"

#include <utility>

namespace agora::network {

namespace {

constexpr std::chrono::seconds lookup_interval{60};

} // namespace

void network_state::keep_surveying() {
  auto trial = in_force_.layout;
  if (trial && !(trial->tries_wireguard && trial->has_tunnel))
    trial.reset();
  auto settings = machine().inputs().view.settings();
  auto bytes
    = settings ? std::optional{settings->SerializeAsString()} : std::nullopt;
  // Settings that return to those of the last survey need their facts, too.
  if (bytes == surveyed_settings_ && trial == trial_
      && !(surveyed_ && machine().needs_facts()))
    return;
  surveyed_settings_ = std::move(bytes);
  trial_ = std::move(trial);
  surveyed_.reset();
  machine_watch_.cancel();
  ++surveys_;
  if (!settings)
    return;
  watch_machine(surveys_, *settings);
  look_up_servers(surveys_, *settings);
}

void network_state::watch_machine(uint64_t survey,
                                  const cluster::NetworkSettings& settings) {
  if (survey != surveys_)
    return;
  run<survey_findings>(
    machine_watch_,
    std::bind_front(&network_effects::watch_machine, effects, settings, trial_,
                    surveyed_),
    [this, survey, settings](const result<survey_findings>& found) {
      after(survey_interval, std::bind_front(&network_state::watch_machine,
                                             this, survey, settings));
      if (!found || survey != surveys_)
        return;
      surveyed_ = *found;
      books->servers.host = found->name_servers;
      machine().set_facts(found->facts, settings);
      machine().set_handshakes(found->handshakes);
      books->notify();
    });
}

void network_state::look_up_servers(uint64_t survey,
                                    const cluster::NetworkSettings& settings) {
  if (survey != surveys_)
    return;
  run<std::vector<std::string>>(
    lookups_,
    [settings](const auto&) {
      return mesos_name_servers(settings);
    },
    [this, survey, settings](const auto& servers) {
      after(lookup_interval, std::bind_front(&network_state::look_up_servers,
                                             this, survey, settings));
      if (servers)
        books->servers.mesos = *servers;
    });
}

void network_state::keep_checking() {
  if (!(has_stale_flows_ || has_ended_leases_ || !machine().draining().empty())
      || clearings_ > 0 || std::exchange(has_check_timer_, true))
    return;
  after(check_interval, [this] {
    has_check_timer_ = false;
    if (!is_active_)
      return;
    check_drains();
    if (std::exchange(has_stale_flows_, false) && in_force_.layout)
      move_flows();
    if (std::exchange(has_ended_leases_, false))
      clear_lease_flows();
  });
}

void network_state::clear_lease_flows() {
  run_clearing<bool>(
    [effects = effects](const auto&) {
      effects->clear_lease_flows();
      return true;
    },
    [](bool) {});
}

void network_state::move_flows() {
  run_clearing<std::vector<tracked_flow>>(
    [layout = *in_force_.layout](const auto&) {
      return list_movable_flows(layout);
    },
    [this](std::vector<tracked_flow> flows) {
      std::set<ipv4> servers;
      for (const auto& flow : flows)
        servers.insert(flow.server);
      servers = unrouted_among(machine().inputs(), std::move(servers));
      std::erase_if(flows, [&](const tracked_flow& flow) {
        return !servers.contains(flow.server);
      });
      auto claimants = claimants_by_address(machine().inputs().view);
      if (flows.empty() && claimants.empty())
        return;
      run_clearing<bool>(
        [flows, claimants, spaces = books->spaces](const auto&) {
          forget_flows(flows);
          leave_former_primaries(claimants, spaces);
          return true;
        },
        [](bool) {});
    });
}

void network_state::check_drains() {
  if (machine().draining().empty() || std::exchange(checks_drains_, true))
    return;
  run_clearing<std::set<ipv4>>(
    [draining = machine().draining(), spaces = books->spaces](const auto&) {
      auto idle = draining;
      std::erase_if(idle, [&](ipv4 address) {
        return spaces.contains(address)
               && has_inbound_connection(spaces.at(address));
      });
      return idle;
    },
    [this](const std::set<ipv4>& idle) {
      checks_drains_ = false;
      for (auto address : idle)
        machine().report_idle(address);
      if (!idle.empty())
        books->notify();
    });
}

void network_state::start_probe(const Probe& probe) {
  ProbeResult outcome;
  outcome.set_id(probe.id());
  auto from = identity_of(probe.from());
  std::filesystem::path space;
  for (const auto& [address, member] : machine().inputs().members)
    if (identity_of(member.identity()) == from) {
      outcome.set_source(address);
      space = books->spaces.at(address);
    }
  if (auto found = machine().inputs().view.resolve(from, probe.host());
      found && !found->empty())
    outcome.set_resolved(found->front());
  auto gateway = in_force_.layout ? in_force_.layout->gateway() : 0;
  run<ProbeResult>(
    probes_,
    [=](const auto&) {
      return run_probe(probe, outcome, space, gateway);
    },
    [this](result<ProbeResult>& ended) {
      if (ended)
        machine().report_probe(std::move(*ended));
      books->notify();
    });
}

} // namespace agora::network
