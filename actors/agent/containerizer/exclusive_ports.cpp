// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/exclusive_ports.hpp"

#include "actors/agent/containerizer/port_scan.hpp"
#include "runtime/base/logfmt.hpp"

#include <algorithm>

namespace agora {

namespace {

constexpr std::chrono::seconds port_scan_interval{1};
constexpr std::chrono::seconds longest_port_scan_interval{10};
/// The pause after a slow scan, as a multiple of the time that it took.
constexpr int port_scan_pause_factor = 20;

using port_claims = std::vector<port_claim>;

/// An unclear scan is repeated for this long. Then the task goes on, and the
/// periodic scan decides.
constexpr std::chrono::seconds unclear_ports_timeout{5};
constexpr std::chrono::milliseconds unclear_ports_pause{20};

enum class port_verdict : uint8_t { clear, unclear, foreign };

/// Of the container, its group, and what is nested in them, in order. A process
/// that is being launched has the pid 0.
std::vector<pid_t> related_shims(containerizer_ptr self,
                                 const held_container& which) {
  std::vector<const held_container*> related{&which};
  const auto& config = *which.what.config;
  // Processes in another network hold no port of the host.
  if (config.options.network != network_mode::host)
    return {};
  if (config.in_task_group)
    for (const auto& [id, other] : self->state.containers)
      if (&other != &which && other.what.config
          && other.what.config->group == config.group)
        related.push_back(&other);
  for (size_t i = 0, count = related.size(); i < count; ++i)
    if (auto nested = self->state.nested.find(related[i]->what.container);
        nested != self->state.nested.end())
      for (const auto& id : nested->second)
        if (const auto* child = find_container(self, id))
          related.push_back(child);
  std::vector<pid_t> shims;
  for (const auto* one : related)
    if (one->machine.phase() == container_phase::running)
      shims.push_back(one->process.shim.pid);
    else if (one->machine.phase() == container_phase::launching)
      shims.push_back(0);
  std::ranges::sort(shims);
  return shims;
}

port_claim port_claim_of(containerizer_ptr self, const held_container& which) {
  return {which.what.container, which.what.config->exclusive_ports,
          related_shims(self, which), which.own_sockets};
}

/// On the bridge, the host's rules send a port's traffic to the container,
/// even if another process binds that port later.
bool needs_port_watch(containerizer_ptr self, const held_container& which) {
  return which.machine.phase() == container_phase::running
         && has_exclusive_ports(self, which.what)
         && which.what.config->options.network == network_mode::host;
}

/// A pod on the bridge keeps its mappings until its last container has ended,
/// but the ports of one that has finished are offered again.
std::optional<transport_port>
port_mapped_elsewhere(containerizer_ptr self, const container_config& config) {
  for (const auto& [id, other] : self->state.containers) {
    if (!other.what.config || other.end || !other.what.config->in_task_group
        || other.machine.phase() == container_phase::cleaning
        || other.what.config->group == config.group)
      continue;
    for (const auto& mapping : other.what.config->options.ports)
      if (const transport_port port{static_cast<uint16_t>(mapping.host_port()),
                                    mapping.protocol() == "udp"};
          config.exclusive_ports.contains(port))
        return port;
  }
  return std::nullopt;
}

/// Fails or kills the container if the scan has found a foreign socket.
port_verdict enforce_claim(containerizer_ptr self, const port_claim& claim) {
  auto* which = find_container(self, claim.container);
  if (which == nullptr)
    return port_verdict::unclear;
  which->own_sockets = claim.own_sockets;
  if (!claim.foreign)
    return port_verdict::clear;
  // The socket may be that of a process which the scan did not know of.
  if (std::ranges::count(claim.shims, 0) > 0
      || claim.shims != related_shims(self, *which))
    return port_verdict::unclear;
  auto port = to_string(claim.foreign->port);
  logfmt::warn("port held by another process container={} port={} address={}",
               claim.container.text(), port, claim.foreign->address);
  auto text = "port " + port + " is held by another process, on "
              + claim.foreign->address;
  advance(self, claim.container,
          which->machine.phase() == container_phase::probing
            ? which->machine.phase_failed("cannot start: " + text, false,
                                          make_cause(v1::TaskCause::PORT_TAKEN))
            : which->machine.limit_exceeded(
              v1::TaskStatus::REASON_CONTAINER_LIMITATION, text,
              v1::TaskCause::PORT_TAKEN));
  return port_verdict::foreign;
}

/// Tasks run on if the scan itself has failed.
port_verdict enforce_claims(containerizer_ptr self,
                            const result<port_claims>& claims) {
  if (!claims) {
    if (!std::exchange(self->state.port_scan_fails, true))
      logfmt::error("ports of tasks not checked reason={}",
                    describe(claims.error()));
    return port_verdict::clear;
  }
  auto worst = port_verdict::clear;
  for (const auto& claim : *claims) {
    self->state.port_scan_fails = false;
    worst = std::max(worst, enforce_claim(self, claim));
  }
  return worst;
}

void scan_servers(containerizer_ptr self, port_claims claims,
                  std::function<void(port_verdict)> then) {
  on_host(
    self, self->state.port_jobs,
    [claims = std::move(claims), ip = self->state.options.ip](container_host&) {
      return scan_ports(claims, ip, socket_selection::servers);
    },
    [self, then = std::move(then)](const result<port_claims>& scanned) {
      then(enforce_claims(self, scanned));
    });
}

void scan_all_ports_after(containerizer_ptr self,
                          std::chrono::nanoseconds pause);

void scan_all_ports(containerizer_ptr self) {
  port_claims claims;
  for (const auto& [id, which] : self->state.containers)
    if (needs_port_watch(self, which))
      claims.push_back(port_claim_of(self, which));
  self->state.watches_ports = !claims.empty();
  if (claims.empty())
    return;
  scan_servers(self, std::move(claims),
               [self, begun = self->clock().now()](port_verdict) {
                 scan_all_ports_after(self, port_scan_pause_factor
                                              * (self->clock().now() - begun));
               });
}

void scan_all_ports_after(containerizer_ptr self,
                          std::chrono::nanoseconds pause) {
  self->delayed_send(self,
                     std::clamp<std::chrono::nanoseconds>(
                       pause, port_scan_interval, longest_port_scan_interval),
                     actor_continuation{[self] {
                       scan_all_ports(self);
                     }});
}

void probe_ports_until(containerizer_ptr self, const container_id& id,
                       std::chrono::steady_clock::time_point deadline) {
  const auto* which = find_container(self, id);
  if (which == nullptr)
    return;
  on_host(
    self, self->state.quick_jobs,
    [claim = port_claim_of(self, *which),
     ip = self->state.options.ip](container_host&) -> result<port_claims> {
      if (std::ranges::all_of(claim.ports, can_bind))
        return port_claims{};
      return scan_ports({claim}, ip, socket_selection::all);
    },
    [self, id, deadline](const result<port_claims>& scanned) {
      auto verdict = enforce_claims(self, scanned);
      if (verdict == port_verdict::unclear && self->clock().now() < deadline)
        probe_ports_until(self, id, deadline);
      else if (verdict != port_verdict::foreign)
        phase_done(self, id);
    });
}

void probe_exclusive_ports(containerizer_ptr self,
                           const held_container& which) {
  auto id = which.what.container;
  if (!has_exclusive_ports(self, which.what))
    return phase_done(self, id);
  const auto& config = *which.what.config;
  if (auto port = port_mapped_elsewhere(self, config))
    return phase_failed(self, id,
                        "cannot start: port " + to_string(*port)
                          + " is still mapped to another pod");
  probe_ports_until(self, id, self->clock().now() + unclear_ports_timeout);
}

void begin_port_question(containerizer_ptr self);

void end_port_question(containerizer_ptr self, port_verdict verdict) {
  auto& questions = self->state.port_questions;
  auto& first = questions.front();
  actor_continuation next{[self] {
    begin_port_question(self);
  }};
  if (verdict == port_verdict::unclear && self->clock().now() < first.deadline)
    return self->delayed_send(self, unclear_ports_pause, std::move(next));
  if (verdict == port_verdict::foreign)
    first.answer.deliver(fail(errc::conflict, "the ports are not its own"));
  else
    first.answer.deliver(caf::ok_atom::value);
  questions.pop_front();
  if (!questions.empty())
    self->send(self, std::move(next));
}

void begin_port_question(containerizer_ptr self) {
  const auto* which
    = find_container(self, self->state.port_questions.front().container);
  // After a restart of the agent, it may not have been taken over yet.
  if (which == nullptr || which->machine.phase() < container_phase::running)
    return end_port_question(self, port_verdict::unclear);
  if (which->machine.phase() > container_phase::running)
    return end_port_question(self, port_verdict::foreign);
  if (!needs_port_watch(self, *which))
    return end_port_question(self, port_verdict::clear);
  scan_servers(self, {port_claim_of(self, *which)},
               std::bind_front(end_port_question, self));
}

} // namespace

bool has_exclusive_ports(containerizer_ptr self, const container_start& what) {
  return self->state.options.host && what.config && what.parent.empty()
         && !what.config->exclusive_ports.empty();
}

bool has_guarded_ports(containerizer_ptr self, const container_start& what) {
  return self->state.options.host && what.config && what.parent.empty()
         && self->state.options.host->guards_ports(*what.config);
}

void probe_ports(containerizer_ptr self, const held_container& which) {
  if (!has_guarded_ports(self, which.what))
    return probe_exclusive_ports(self, which);
  auto resume = [self, id = which.what.container](const status& err) {
    if (err)
      cannot_start(self, id, err);
    else if (const auto* guarded = find_container(self, id))
      probe_exclusive_ports(self, *guarded);
  };
  self->state.options.host->after_port_guards(
    [address = self->address(), resume](const status& err) {
      if (auto alive = caf::actor_cast<caf::actor>(address))
        caf::anon_send(alive, actor_continuation{std::bind_front(resume, err)});
    });
}

void watch_ports(containerizer_ptr self) {
  if (!std::exchange(self->state.watches_ports, true))
    scan_all_ports_after(self, {});
}

caf::result<caf::ok_atom> verify_ports(containerizer_ptr self,
                                       const container_id& id) {
  if (!self->state.options.host)
    return caf::ok_atom::value;
  auto& questions = self->state.port_questions;
  questions.push_back({id, self->clock().now() + unclear_ports_timeout,
                       self->make_response_promise<caf::ok_atom>()});
  if (questions.size() == 1)
    begin_port_question(self);
  return caf::delegated<caf::ok_atom>{};
}

} // namespace agora
