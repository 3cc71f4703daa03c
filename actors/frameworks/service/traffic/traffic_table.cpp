// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/traffic/traffic_table.hpp"

#include "actors/frameworks/service/balancing/balancer_handler.hpp"

namespace agora::service {

namespace {

/// Of one proxy within the rate window. It sends about one a second.
constexpr size_t recent_samples_limit = 64;

bool uses_config(const service_entry& service, timestamp config) {
  return service.last_spec().config() == config
         || std::ranges::any_of(service.instances, [&](const auto& entry) {
              return entry.second.record.config() == config;
            });
}

void tally_requests(version_traffic& version, const traffic_counts& counts,
                    timestamp now) {
  auto& spans = version.last_minute;
  if (counts.requests == 0)
    return;
  std::erase_if(spans, [now](const request_tally& one) {
    return std::abs(now - one.at) > traffic_table::failure_window;
  });
  constexpr auto span = traffic_table::history_interval;
  if (spans.empty() || spans.back().at / span != now / span)
    spans.emplace_back();
  spans.back().at = now;
  spans.back().requests += counts.requests;
  spans.back().errors += counts.errors;
  if (counts.errors > 0)
    version.last_error_at = now;
  version.successes
    = counts.errors > 0 ? 0 : version.successes + counts.requests;
}

} // namespace

bool traffic_table::is_recent(timestamp at) const {
  return at > context_.now - rate_window && at <= context_.now;
}

double traffic_table::covered_seconds(size_t number) const {
  double milliseconds = 0;
  if (auto found = proxies_.find(number); found != proxies_.end())
    for (const auto& [at, duration] : found->second.samples)
      milliseconds += is_recent(at) ? duration : 0;
  return milliseconds / 1000;
}

bool traffic_table::admit(proxy& from,
                          const catalog::TrafficSample& sample) const {
  std::erase_if(from.samples, [this](const auto& one) {
    return !is_recent(one.first);
  });
  // After a silence any time is accepted, since a reboot resets the clock.
  if ((!from.samples.empty() && sample.until_ms() <= from.until_ms)
      || from.samples.size() >= recent_samples_limit)
    return false;
  from.until_ms = sample.until_ms();
  from.samples.emplace_back(context_.now, sample.duration_ms());
  return true;
}

void traffic_table::add(size_t number,
                        const catalog::TrafficSample::Item& item) {
  const auto* service = context_.table.find(item.id());
  if (service == nullptr || (item.requests() == 0 && item.unanswered() == 0))
    return;
  auto& known = services_[item.id()];
  if (!known.contains(item.config())
      && service->find_config(item.config()) == nullptr
      && !uses_config(*service, item.config()))
    return;
  const traffic_counts counts{
    .requests = item.requests(),
    .errors = std::min(item.errors(), item.requests()),
    .connections = std::min(item.connections(), item.requests()),
    .latency_ms = item.latency_ms(),
    .client_errors = std::min(item.client_errors(), item.requests())};
  auto& version = known[item.config()];
  version.total += counts;
  tally_requests(version, counts, context_.now);
  version.last_request_at = context_.now;
  auto& recent = version.recent;
  if (recent.empty() || recent.back().at != context_.now
      || recent.back().proxy != number)
    recent.push_back({context_.now, number, {}});
  recent.back().counts += counts;
  recent.back().counts.unanswered = item.unanswered();
}

void traffic_table::take_report(const std::string& balancer_name,
                                const catalog::Report& report) {
  for (const auto& sample : report.traffic()) {
    if (!is_proxy_kind(sample.output()) || sample.duration_ms() == 0)
      continue;
    auto number
      = numbers_.try_emplace({balancer_name, sample.output()}, next_number_++)
          .first->second;
    if (admit(proxies_[number], sample))
      for (const auto& item : sample.items())
        add(number, item);
  }
  if (auto slot = context_.now / history_interval;
      !report.traffic().empty() && std::exchange(history_slot_, slot) != slot) {
    forget_unused();
    extend_histories();
  }
}

void traffic_table::forget_unused() {
  std::erase_if(numbers_, [this](const auto& entry) {
    return covered_seconds(entry.second) == 0
           && proxies_.erase(entry.second) > 0;
  });
  for (auto& [id, known] : services_) {
    const auto* service = context_.table.find(id);
    std::erase_if(known, [&](const auto& entry) {
      return service == nullptr
             || (!uses_config(*service, entry.first)
                 && (entry.second.last_request_at + history_length
                       < context_.now
                     || service->find_config(entry.first) == nullptr));
    });
  }
  std::erase_if(services_, [](const auto& entry) {
    return entry.second.empty();
  });
}

void traffic_table::extend_histories() {
  for (auto& entry : services_) {
    for (auto& [config, version] : entry.second) {
      std::erase_if(version.recent, [this](const auto& one) {
        return !is_recent(one.at);
      });
      auto& points = version.history;
      // The clock may have been set back.
      while (!points.empty() && points.back().at >= context_.now)
        points.pop_back();
      points.push_back(rates(version));
      while (points.front().at <= context_.now - history_length)
        points.pop_front();
    }
  }
}

const traffic_table::version_map&
traffic_table::versions(const std::string& id) const {
  static const version_map none;
  auto found = services_.find(id);
  return found != services_.end() ? found->second : none;
}

traffic_counts traffic_table::total(const std::string& id,
                                    timestamp config) const {
  const auto& known = versions(id);
  if (!known.contains(config))
    return {};
  auto sum = known.at(config).total;
  for (const auto& [at, number, counts] : known.at(config).recent)
    if (covered_seconds(number) > 0
        && proxies_.at(number).samples.back().first == at)
      sum.unanswered += counts.unanswered;
  return sum;
}

std::optional<request_tally> traffic_table::failures(const std::string& id,
                                                     timestamp config) const {
  // Fewer prove nothing, either way.
  constexpr uint64_t least_requests = 5;
  auto found = versions(id).find(config);
  if (found == versions(id).end() || found->second.successes >= least_requests)
    return std::nullopt;
  request_tally sum;
  for (const auto& one : found->second.last_minute)
    sum = {found->second.last_error_at, sum.requests + one.requests,
           sum.errors + one.errors};
  if (sum.errors < least_requests || 2 * sum.errors <= sum.requests)
    return std::nullopt;
  return sum;
}

traffic_waits traffic_table::waits(const std::string& id, timestamp config,
                                   timestamp since) const {
  if (!versions(id).contains(config))
    return {};
  const auto& version = versions(id).at(config);
  auto from = std::max(since + rate_window,
                       context_.now - traffic_waits::latency_window);
  auto present = rates(version);
  double points = 1;
  double requests = present.requests;
  double busy_ms = present.requests * present.latency_ms.value_or(0);
  for (const auto& point : version.history) {
    if (point.at < from)
      continue;
    ++points;
    requests += point.requests;
    busy_ms += point.requests * point.latency_ms.value_or(0);
  }
  auto sum = total(id, config);
  return {.waiting = static_cast<double>(sum.unanswered),
          .explained = busy_ms / points / 1000,
          .latency_ms = requests > 0 ? busy_ms / requests : 0,
          .recently_answered = present.requests * (rate_window / 1000.0),
          .answered = sum.requests,
          .reported_at = version.last_request_at};
}

traffic_rates traffic_table::rates(const version_traffic& version) const {
  double requests = 0;
  double errors = 0;
  traffic_counts sum;
  for (const auto& [at, number, counts] : version.recent) {
    // Dividing by the window would make a lost report look like less load.
    auto seconds = covered_seconds(number);
    if (!is_recent(at) || seconds == 0)
      continue;
    requests += static_cast<double>(counts.requests) / seconds;
    errors += static_cast<double>(counts.errors) / seconds;
    sum += counts;
  }
  traffic_rates found{context_.now, static_cast<float>(requests),
                      static_cast<float>(errors)};
  if (sum.requests > sum.connections)
    found.latency_ms = static_cast<float>(sum.latency_ms)
                       / static_cast<float>(sum.requests - sum.connections);
  return found;
}

double traffic_table::requests_per_second(const std::string& id) const {
  double sum = 0;
  for (const auto& entry : versions(id))
    sum += rates(entry.second).requests;
  return sum;
}

traffic_coverage traffic_table::coverage(const std::string& id) const {
  using enum traffic_coverage;
  const auto* service = context_.table.find(id);
  if (service == nullptr
      || service->last_spec().app().port_definitions().empty())
    return none;
  auto is_expected = false;
  auto has_some = false;
  auto lacks_some = false;
  for (const auto& [name, one] : context_.table.balancers) {
    if (!one.findings)
      is_expected = lacks_some = true;
    for (const auto& output : one.outputs) {
      if (!is_proxy_kind(output.kind()) || leaves_out(one, output.kind(), id))
        continue;
      auto number = numbers_.find({name, output.kind()});
      auto reports
        = number != numbers_.end() && covered_seconds(number->second) > 0;
      (reports ? has_some : lacks_some) = true;
      is_expected = is_expected || output.measures();
    }
  }
  if (has_some)
    return lacks_some ? partial : complete;
  return is_expected || !lost_balancer_of(id).empty() ? silent : none;
}

std::string traffic_table::lost_balancer_of(const std::string& id) const {
  // A new scheduler does not know which apps a lost balancer routed. It assumes
  // those that the living ones route.
  auto is_left_out = [&](const auto& entry) {
    return std::ranges::any_of(entry.second.outputs, [&](const auto& out) {
      return out.measures() && leaves_out(entry.second, out.kind(), id);
    });
  };
  for (const auto& entry : context_.table.lost_balancers) {
    const auto& one = entry.second;
    if (!one.findings
          ? std::ranges::none_of(context_.table.balancers, is_left_out)
          : std::ranges::any_of(one.outputs, [&](const auto& out) {
              return out.measures() && !leaves_out(one, out.kind(), id);
            }))
      return entry.first;
  }
  return {};
}

} // namespace agora::service
