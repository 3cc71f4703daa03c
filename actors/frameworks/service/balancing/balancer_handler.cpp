// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/balancing/balancer_handler.hpp"

#include "actors/frameworks/service/model/instance_id.hpp"
#include "runtime/contract/traffic_counts.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// Reports come every 2 s.
constexpr timestamp report_silence_limit = 6'000;

} // namespace

bool is_running_proxy(const catalog::Report::Output& output) {
  return is_proxy_kind(output.kind())
         && (output.error().empty() || output.has_epoch());
}

std::span<const catalog::Finding> findings_about(const balancer& from,
                                                 const std::string& id) {
  if (!from.findings)
    return {};
  auto found = from.findings->find(id);
  return found != from.findings->end() ? std::span{found->second}
                                       : std::span<const catalog::Finding>{};
}

bool leaves_out(const balancer& one, const std::string& output,
                const std::string& id, int port) {
  return std::ranges::any_of(findings_about(one, id), [&](const auto& found) {
    return found.kind() != catalog::Finding::NOTE
           && (!found.has_port() || static_cast<int>(found.port()) == port)
           && (found.output().empty() || found.output() == output);
  });
}

void balancer_handler::resume() {
  constexpr timestamp reconnect_time = 5'000;
  is_suspended_ = false;
  auto until = context_.now + std::min(reconnect_time, context_.drain_timeout);
  for (auto& [id, service] : context_.table.services)
    for (auto& entry : service.instances)
      if (auto& record = entry.second.record; record.has_drain_until()) {
        record.set_drain_until(std::max(record.drain_until(), until));
        context_.changed.insert(id);
      }
  for (auto& entry : context_.table.balancers)
    entry.second.expires_at = context_.now + lease;
}

status balancer_handler::take_report(const std::string& name,
                                     const catalog::Report& report) {
  auto& all = context_.table.balancers;
  auto is_new = !all.contains(name);
  if (is_new && all.size() >= balancers_limit)
    return fail(errc::limit_reached, "there are "
                                       + std::to_string(balancers_limit)
                                       + " balancers already");
  if (!is_new && is_connected(all.at(name))
      && all.at(name).record.url() != report.url())
    return fail(errc::already_exists,
                "its name is in use at " + all.at(name).record.url());
  if (!report.has_findings() && (is_new || !all.at(name).findings))
    return fail(errc::conflict, "the first report must have its findings");
  auto& from = all[name];
  auto measures
    = std::ranges::any_of(report.outputs(), &catalog::Report::Output::measures);
  if (is_new || from.record.url() != report.url()
      || from.record.measures() != measures) {
    context_.table.lost_balancers.erase(name);
    from.record.set_url(report.url());
    from.record.set_measures(measures);
    context_.table.save_balancer(name);
  }
  constexpr size_t software_bytes = 256;
  from.software = report.software().substr(0, software_bytes);
  from.expires_at = context_.now + lease;
  from.outputs.assign(report.outputs().begin(), report.outputs().end());
  from.drained = {report.drained().begin(), report.drained().end()};
  for (const auto& id : from.drained)
    context_.changed.insert(parse_task_id(id).service);
  for (const auto& id : report.held())
    extend_drain(id);
  take_reaches(from, report);
  if (report.has_findings()) {
    auto& by_service = from.findings.emplace();
    for (const auto& finding : report.findings().items())
      by_service[finding.id()].push_back(finding);
  }
  return {};
}

void balancer_handler::take_reaches(balancer& from,
                                    const catalog::Report& report) {
  from.probes = report.probes();
  auto before = std::exchange(from.reaches, {});
  for (const auto& one : report.reaches()) {
    const std::pair key{one.instance(), static_cast<int>(one.port())};
    from.reaches[key] = one;
    if (const auto& last = before[key];
        one.answers()
        && (!last.answers() || last.page_failure() != one.page_failure()))
      context_.changed.insert(parse_task_id(one.instance()).service);
  }
}

void balancer_handler::extend_drain(const std::string& id) {
  // A short drain timeout must not end between two reports.
  constexpr timestamp shortest = 6'000;
  auto* service = context_.table.find(parse_task_id(id).service);
  if (service == nullptr || !service->instances.contains(id))
    return;
  if (auto& record = service->instances.at(id).record; record.has_drain_until())
    record.set_drain_until(context_.now
                           + std::max(shortest, context_.drain_timeout));
}

bool balancer_handler::is_connected(const balancer& one) const {
  return one.findings
         && context_.now < one.expires_at - lease + report_silence_limit;
}

routers balancer_handler::routers_with(
  const std::function<bool(const balancer&, const std::string&)>& is_routed)
  const {
  routers found;
  std::string unheard;
  auto has_proxy = false;
  for (const auto* all :
       {&context_.table.balancers, &context_.table.lost_balancers})
    for (const auto& [name, one] : *all) {
      if (!one.findings && one.record.measures()) {
        unheard = name;
        if (context_.now < one.expires_at - lease + report_silence_limit)
          found.awaited = name;
      }
      for (const auto& output : one.outputs) {
        auto is_live = is_connected(one) && is_running_proxy(output);
        has_proxy = has_proxy || is_live;
        if (!is_proxy_kind(output.kind()) || !is_routed(one, output.kind()))
          continue;
        if (is_live)
          found.live[name] = &one;
        else
          found.silent = name;
      }
    }
  // One that this scheduler has never heard is taken to be like the others.
  if (found.silent.empty() && !has_proxy)
    found.silent = unheard;
  return found;
}

uint64_t balancer_handler::applied_sequence(const std::string& epoch) const {
  auto least = UINT64_MAX;
  for (const auto& entry : context_.table.balancers)
    for (const auto& output : entry.second.outputs)
      if (is_connected(entry.second) && output.error().empty())
        least
          = std::min(least, output.epoch() == epoch ? output.sequence() : 0);
  return least;
}

void balancer_handler::remove(const std::string& name) {
  context_.table.lost_balancers.erase(name);
  unregister(name);
}

void balancer_handler::unregister(const std::string& name) {
  context_.table.balancers.erase(name);
  context_.table.save_balancer(name);
  for (const auto& [id, service] : context_.table.services)
    if (std::ranges::any_of(service.instances, [](const auto& entry) {
          return entry.second.record.has_drain_until();
        }))
      context_.changed.insert(id);
}

void balancer_handler::expire() {
  std::vector<std::string> overdue;
  for (const auto& [name, one] : context_.table.balancers)
    if (!is_suspended_ && one.expires_at <= context_.now)
      overdue.push_back(name);
  auto& lost = context_.table.lost_balancers;
  for (const auto& name : overdue) {
    if (const auto& one = context_.table.balancers.at(name);
        one.record.measures()) {
      if (lost.size() >= balancers_limit)
        remove(std::string{lost.begin()->first});
      (lost[name] = one).record.set_is_lost(true);
    }
    unregister(name);
  }
}

std::optional<timestamp> balancer_handler::next_deadline() const {
  std::optional<timestamp> next;
  for (const auto& entry : context_.table.balancers)
    next = std::min(entry.second.expires_at, next.value_or(INT64_MAX));
  return is_suspended_ ? std::nullopt : next;
}

} // namespace agora::service
