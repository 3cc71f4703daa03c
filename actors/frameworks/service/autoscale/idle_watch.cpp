// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/autoscale/idle_watch.hpp"

#include "actors/frameworks/service/balancing/balancer_handler.hpp"
#include "actors/frameworks/service/model/sleep_rule.hpp"
#include "actors/frameworks/service/state/service_goal.hpp"

namespace agora::service {

namespace {

std::string sleep_obstacle(const service_table& table,
                           const traffic_table& traffic,
                           const service_entry& service) {
  if (table.lock_of(service) != nullptr || service.old_spec() != nullptr
      || is_upgrade_halted(table, service))
    return "its deployment has not finished";
  // Sleep would hide that it cannot start.
  if (std::ranges::none_of(service.instances, &instance::is_available,
                           &instance_map::value_type::second))
    return "no instance is available";
  if (auto why = why_not_held(table, service.id); !why.empty())
    return why;
  if (auto lost = traffic.lost_balancer_of(service.id); !lost.empty())
    return "balancer " + lost
           + " is lost, and its proxy may still get requests";
  auto coverage = traffic.coverage(service.id);
  if (coverage == traffic_coverage::none)
    return "no HAProxy or nginx routes to it, so nothing could wake it";
  return coverage == traffic_coverage::complete
           ? ""
           : "a balancer does not report its requests";
}

} // namespace

std::string why_not_held(const service_table& table, const std::string& id) {
  for (const auto& [name, one] : table.balancers)
    for (const auto& output : one.outputs)
      if (is_proxy_kind(output.kind()) && !output.holds()
          && !leaves_out(one, output.kind(), id))
        return "balancer " + name + "/" + output.kind()
               + " cannot hold requests, because its loaded configuration is "
                 "too old";
  return {};
}

bool idle_watch::review(const service_context& context,
                        const traffic_table& traffic,
                        const service_entry& service, uint32_t needed) {
  // Its work may come by other ways than the proxies.
  obstacle_ = needed > 1 ? "its load needs more than one instance"
                         : sleep_obstacle(context.table, traffic, service);
  if (!obstacle_.empty() || !idle_since_)
    idle_since_ = context.now;
  return time_left(service.target()->app().autoscale(), context.now) == 0;
}

std::string idle_watch::explain(const Autoscale& rule, timestamp now) const {
  if (!obstacle_.empty())
    return "It stays awake: " + obstacle_ + ".";
  return "It falls asleep in " + std::to_string(time_left(rule, now) / 1000)
         + " s unless it has a request or an open connection.";
}

timestamp idle_watch::time_left(const Autoscale& rule, timestamp now) const {
  // A lasting use is reported only this often.
  constexpr timestamp report_interval = 2'500;
  auto wait
    = std::max(milliseconds_of(sleep_after_seconds(rule)), report_interval);
  return std::max<timestamp>(idle_since_.value_or(now) + wait - now, 0);
}

} // namespace agora::service
