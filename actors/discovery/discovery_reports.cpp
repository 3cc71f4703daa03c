// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/catalog/catalog_store.hpp"
#include "actors/discovery/discovery_machine.hpp"
#include "actors/discovery/traffic_meter.hpp"
#include "runtime/contract/program_build.hpp"

#include <algorithm>

// How the machine hands batches to its outputs, and reports their results to
// the schedulers.

namespace agora::discovery {

constexpr std::chrono::milliseconds idle_poll{200};
constexpr std::chrono::milliseconds quick_poll{20};
constexpr std::chrono::minutes longest_sync_pause{1};
/// Keeps a report within the size of a request.
constexpr int findings_limit = 20'000;

std::optional<output_batch> discovery_machine::take_batch(size_t output,
                                                          steady_time now) {
  auto& state = outputs_.at(output);
  if (!has_catalog_ || state.is_syncing
      || (state.pending.empty() && !state.is_outdated && now < state.poll_at))
    return std::nullopt;
  state.is_outdated = false;
  output_batch batch{
    std::exchange(state.pending, {}), {}, {}, knows_all_frameworks_};
  for (const auto& entry : draining_)
    for (const auto& id : entry.second)
      batch.draining.insert(server_name(id));
  state.given.clear();
  for (const auto& source : sources_) {
    state.given[source.number] = source.position;
    if (!source.framework.empty())
      batch.is_live[source.framework] = source.is_live;
  }
  state.is_syncing = true;
  state.draining = batch.draining;
  if (auto since = std::exchange(state.pending_since, std::nullopt);
      !state.applying_since)
    state.applying_since = since;
  return batch;
}

void discovery_machine::wake_outputs() {
  for (auto& output : outputs_)
    output.is_outdated = true;
}

void discovery_machine::take_report(size_t output, output_report report,
                                    steady_time now) {
  auto& state = outputs_.at(output);
  state.is_syncing = false;
  state.poll_at
    = now
      + (report.busy.empty() && !report.has_sleepers ? idle_poll : quick_poll);
  if (report.due)
    state.poll_at = std::min(*report.due, now + longest_sync_pause);
  if (report.findings) {
    state.findings = *std::exchange(report.findings, std::nullopt);
    findings_version_.reset();
  }
  if (auto hosts = std::exchange(report.secured_hosts, std::nullopt);
      hosts && *hosts != state.secured_hosts) {
    state.secured_hosts = std::move(*hosts);
    findings_version_.reset();
  }
  // What is drained stays drained.
  std::erase_if(state.draining, [&](const std::string& name) {
    return !state.drained.contains(name)
           && (!report.applied || report.busy.contains(name));
  });
  state.drained = std::exchange(state.draining, {});
  if (report.applied && report.error.empty())
    state.applied = state.given;
  if (report.applied && state.applying_since) {
    state.last_delay = now - *std::exchange(state.applying_since, std::nullopt);
    state.delay_sum += state.last_delay;
    ++state.updates;
  }
  if (auto files = std::exchange(report.certificates, std::nullopt)) {
    routes_.set_certificates(*files);
    distribute(now);
  }
  if (report.cluster_name && report.cluster_name != state.last.cluster_name) {
    routes_.set_cluster_name(*report.cluster_name);
    distribute(now);
  }
  if (auto reading = std::exchange(report.traffic, std::nullopt))
    for (auto& one : sources_)
      if (one.is_live)
        one.traffic.push_back(take_sample(*reading, one.framework, state.kind));
  state.last = std::move(report);
}

void discovery_machine::collect_findings() {
  std::map<std::string, catalog::Findings> by_framework;
  auto add = [&](const std::string& name, const std::string& output,
                 const std::vector<pool_finding>& found) {
    auto slash = name.find('/');
    auto& all = by_framework[name.substr(0, slash)];
    for (const auto& one : found) {
      if (all.items_size() >= findings_limit)
        return;
      auto& item = *all.add_items();
      item.set_id(name.substr(slash));
      item.set_kind(one.kind);
      item.set_reason(one.reason);
      item.set_output(output);
      if (one.port >= 0)
        item.set_port(one.port);
      if (!one.code.empty())
        item.set_code(one.code);
    }
  };
  for (const auto& entry : listed_.oversized())
    add(entry.second, {},
        {{catalog::Finding::NOTE,
          "changes were ignored, because its top-level tenant's catalog is too "
          "large; remove services, then restart its scheduler"}});
  for (const auto& output : outputs_)
    for (const auto& [pool_name, found] : output.findings)
      for (const auto& name : routes_.members_of(pool_name))
        add(name, output.kind, found);
  for (const auto& [name, found] : routes_.findings())
    add(name, {}, found);
  for (const auto& output : outputs_)
    for (const auto& [pool_name, found] : output.secured_hosts)
      for (const auto& name : routes_.members_of(pool_name))
        add(name, output.kind, found);
  for (auto& source : sources_) {
    const auto& found = by_framework[source.framework];
    if (source.findings
        && source.findings->SerializeAsString() == found.SerializeAsString())
      continue;
    source.findings = std::make_shared<const catalog::Findings>(found);
    source.reported.clear();
  }
  findings_version_ = routes_.findings_version();
}

std::optional<balancer_report>
discovery_machine::take_source_report(size_t source) {
  auto& state = *find_source(source);
  if (state.framework.empty())
    return std::nullopt;
  if (findings_version_ != routes_.findings_version())
    collect_findings();
  catalog::Report summary;
  summary.set_url(url_);
  summary.set_software(own_software());
  for (const auto& output : outputs_) {
    if (output.kind == store_output_kind && output.last.error.empty())
      continue;
    auto& listed = *summary.add_outputs();
    listed.set_kind(output.kind);
    if (is_proxy_kind(output.kind) && !output.last.cannot_measure)
      listed.set_measures(true);
    if (is_proxy_kind(output.kind) && !output.last.cannot_hold)
      listed.set_holds(true);
    if (output.last.http_port != 0)
      listed.set_http_port(output.last.http_port);
    if (output.last.https_port != 0)
      listed.set_https_port(output.last.https_port);
    listed.mutable_keys()->Add(output.last.keys.begin(),
                               output.last.keys.end());
    if (output.last.is_strict)
      listed.set_is_strict(*output.last.is_strict);
    if (auto used = output.last.in_use.find(state.framework);
        used != output.last.in_use.end())
      summary.mutable_in_use()->Add(used->second.begin(), used->second.end());
    // A proxy's message may name the backend of another tenant.
    listed.set_error(state.root && !output.last.error.empty()
                       ? "it is failing; the administrator can see why"
                       : output.last.error);
    if (!output.applied.contains(source) || !output.last.applied)
      continue;
    listed.set_epoch(output.applied.at(source).epoch);
    listed.set_sequence(output.applied.at(source).sequence);
  }
  for (const auto& [name, ids] : draining_)
    if (name.starts_with(state.framework + "/"))
      for (const auto& id : ids)
        if (std::ranges::all_of(outputs_, [&](const output_state& output) {
              return output.drained.contains(server_name(id));
            }))
          summary.add_drained(id);
  summary.set_probes(true);
  for (const auto& [name, ids] : held_)
    if (name.starts_with(state.framework + "/"))
      summary.mutable_held()->Add(ids.begin(), ids.end());
  if (has_catalog_ && state.is_live && verifiers_.contains(source))
    verifiers_.at(source).claims().add_to(summary, [this](const auto& name) {
      return routes_.is_left_out(name);
    });
  auto content = summary.SerializeAsString() + " "
                 + std::to_string(reaches_.version_of(state.framework));
  if (std::exchange(state.reported, content) == content
      && state.traffic.empty())
    return std::nullopt;
  reaches_.report(state.framework, summary);
  return balancer_report{std::move(summary), state.findings,
                         std::exchange(state.traffic, {})};
}

std::optional<steady_time> discovery_machine::next_deadline() const {
  auto next = checks_.next_deadline();
  if (auto reach = reaches_.next_deadline())
    next = std::min(*reach, next.value_or(*reach));
  for (const auto& output : outputs_)
    if (has_catalog_ && !output.is_syncing)
      next = std::min(output.poll_at, next.value_or(steady_time::max()));
  return next;
}

} // namespace agora::discovery
