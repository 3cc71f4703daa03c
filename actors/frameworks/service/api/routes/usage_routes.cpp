// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/routes/usage_routes.hpp"

#include "actors/frameworks/service/api/routes/size_routes.hpp"
#include "actors/frameworks/service/model/sleep_rule.hpp"

#include <cmath>

namespace agora::service {

namespace {

const measured_service& measurements_of(const api_call& call,
                                        const std::string& id) {
  static const measured_service none;
  const auto& all = call.view.scaler.services();
  auto found = all.find(id);
  return found != all.end() ? found->second : none;
}

std::optional<double> value_if(bool is_known, double value) {
  return is_known ? std::optional{value} : std::nullopt;
}

json_value usage_fields(size_t instances, size_t measured,
                        const resource_use& total) {
  auto figure = [&](double value) {
    return measured > 0 ? json_value{std::round(value * 1000) / 1000}
                        : json_value{};
  };
  return json_object{{"instances", instances},
                     {"measured", measured},
                     {"cpus", figure(total.cpus)},
                     {"mem", figure(total.mem)}};
}

/// What keeps the count from following the load; empty if nothing does.
std::string scaling_obstacle(const App& app, const measured_service& state,
                             timestamp now) {
  if (!state.hold.empty())
    return "The autoscaler waits: " + state.hold + ".";
  if (state.plan.needed > app.instances()
      && app.instances() == app.autoscale().max())
    return "The load needs " + std::to_string(state.plan.needed)
           + " instances, which is above max.";
  if (!state.load.missing.empty())
    return "It does not scale down: " + state.load.missing + ".";
  if (!state.plan.falls_at)
    return "";
  return "It scales down in "
         + std::to_string(std::max<timestamp>(*state.plan.falls_at - now, 0)
                          / 1000)
         + " s if the load stays low.";
}

json_value autoscale_view(const api_call& call, const service_entry& service) {
  const auto& app = service.target()->app();
  if (!app.has_autoscale())
    return {};
  const auto& state = measurements_of(call, service.id);
  json_array reasons;
  explain_autoscaling(call, service, reasons);
  json_value last;
  if (const auto& made = service.record.last_scaling(); made.has_at())
    last = json_object{{"at", format_time(made.at())},
                       {"from", made.from()},
                       {"to", made.to()},
                       {"reason", made.reason()}};
  return json_object{{"min", app.autoscale().min()},
                     {"max", app.autoscale().max()},
                     {"needed", state.load.figures.empty()
                                  ? json_value{}
                                  : json_value{state.plan.needed}},
                     {"last", std::move(last)},
                     {"reasons", std::move(reasons)}};
}

} // namespace

http_response get_usage(api_call& call) {
  const auto* service = call.table().find(call.id());
  if (service == nullptr || service->target() == nullptr)
    return not_found("App", call.id());
  call.commands.watch_usage(service->id);
  const auto& state = measurements_of(call, service->id);
  auto history = to_json_array(
    state.history, [](const measured_service::point& one) -> json_value {
      return usage_fields(one.instances, one.measured, one.total)
        .set("wanted", one.wanted)
        .set("at", one.at);
    });
  auto instances
    = state.history.empty() ? service->instances.size() : state.used.instances;
  json_array size;
  explain_size(*service, size);
  return json_response(
    usage_fields(instances, state.used.measured, state.used.total)
      .set("id", service->id)
      .set("size", std::move(size))
      .set("autoscale", autoscale_view(call, *service))
      .set("history", std::move(history)));
}

void explain_autoscaling(const api_call& call, const service_entry& service,
                         json_array& lines) {
  const auto& app = service.record.target().app();
  if (!app.has_autoscale())
    return;
  const auto& state = measurements_of(call, service.id);
  lines.emplace_back(
    "It is autoscaled from " + std::to_string(app.autoscale().min()) + " to "
    + std::to_string(app.autoscale().max()) + " instances"
    + (state.load.figures.empty() ? "" : ": " + state.load.figures) + ".");
  if (auto obstacle = scaling_obstacle(app, state, call.now());
      !obstacle.empty())
    lines.emplace_back(std::move(obstacle));
  if (may_sleep(app) && !service.record.has_asleep_since())
    lines.emplace_back(state.idle.explain(app.autoscale(), call.now()));
  const auto& last = service.record.last_scaling();
  if (last.has_at())
    lines.emplace_back("Last scaled at " + format_time(last.at()) + ", from "
                       + std::to_string(last.from()) + " to "
                       + std::to_string(last.to()) + ": " + last.reason()
                       + ".");
  if (last.unplaced() > 0 && last.to() == app.instances()
      && call.now() - last.unplaced_since() >= autoscale_handler::room_timeout)
    lines.emplace_back("There is no room or quota for "
                       + std::to_string(last.unplaced())
                       + " of the added instances.");
}

void add_usage_metrics(std::vector<metric>& all, const service_parts& view) {
  using reader = std::optional<double> (*)(const measured_service&, const App&);
  auto add = [&](const std::string& name, const char* help, reader read) {
    for (const auto& [id, state] : view.scaler.services())
      if (const auto* spec = view.context.table.target_of(id))
        if (auto value = read(state, spec->app()))
          all.push_back({"agora_app_" + name, help, *value, {{"app", id}}});
  };
  add("cpus_used", "Cpus that the measured instances use.",
      [](const measured_service& state, const App&) {
        return value_if(state.used.measured > 0, state.used.total.cpus);
      });
  add("memory_bytes", "Anonymous memory of the measured instances.",
      [](const measured_service& state, const App&) {
        return value_if(state.used.measured > 0,
                        state.used.total.mem * (1 << 20));
      });
  add("autoscale_instances", "The count of an autoscaled app.",
      [](const measured_service&, const App& app) {
        return value_if(app.has_autoscale(), app.instances());
      });
  add("autoscale_needed",
      "Instances that its load needs, whatever min and max say.",
      [](const measured_service& state, const App&) {
        return value_if(!state.load.figures.empty(), state.plan.needed);
      });
  for (const auto& entry : view.scaler.services())
    if (const auto* service = view.context.table.find(entry.first);
        service != nullptr && may_sleep(service->record.target().app()))
      all.push_back({"agora_app_asleep",
                     "1 while an app sleeps.",
                     service->record.has_asleep_since() ? 1.0 : 0.0,
                     {{"app", entry.first}}});
}

} // namespace agora::service
