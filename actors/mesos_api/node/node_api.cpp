// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/node/node_api.hpp"

#include "runtime/base/mesos_duration.hpp"
#include "runtime/http/runtime_route.hpp"
#include "runtime/metrics/latencies.hpp"
#include "runtime/security/security_counters.hpp"
#include "runtime/validation/mesos_rules.hpp"
#include "runtime/workers/runtime_report.hpp"

namespace agora::mesos {

node_api::node_api(caf::actor_system& system, node_facts facts)
  : facts_(std::move(facts)), logging_(system) {
  // nop
}

void node_api::add_routes(router& routes) {
  routes.add("health", permission::none, lane::direct, [](exchange&) {
    return http_response{};
  });
  routes.add("version", permission::identify, lane::direct,
             [this](exchange& asked) {
               json_answer out{asked};
               add_version(out.object());
               out.end();
               return out.finish();
             });
  routes.add("flags", permission::administer, lane::direct,
             [this](exchange& asked) {
               json_answer out{asked};
               add_flags(out.object(), asked);
               out.end();
               return out.finish();
             });
  routes.add("logging/toggle", permission::administer, lane::quick,
             [this](exchange& asked) {
               return toggle_logging(asked);
             });
  routes.add("metrics", permission::view_metrics, lane::quick,
             [this](exchange& asked) -> answer {
               auto values = metrics_for(asked.who());
               if (!values)
                 return std::move(values.error());
               return http_response{
                 200,
                 {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}},
                 to_prometheus_text(to_prometheus(*values))
                   + to_prometheus_text(security_metrics())
                   + to_prometheus_text(labelled_metrics(asked.who()))
                   // Their counts would tell a tenant what others do.
                   + (scope_of(asked.who()).empty()
                        ? latency_metrics_text() + runtime_metrics_text()
                        : "")};
             });
  routes.add("metrics/snapshot", permission::view_metrics, lane::quick,
             [this](exchange& asked) -> answer {
               auto values = metrics_for(asked.who());
               if (!values)
                 return std::move(values.error());
               add_role_metrics(asked.who(), *values);
               json_answer out{asked};
               out.numbers(*values);
               return out.finish();
             });
  routes.add(
    "agora/v1/runtime", permission::view, lane::direct,
    [this](exchange& asked) -> answer {
      // The actors of a master or an agent work for all tenants.
      if (auto denied = authorize(asked.who(), permission::view))
        return denied;
      return runtime_response(facts_.software.contains("agent") ? "agent"
                                                                : "master");
    },
    "GET");
  routes.add("system/stats.json", permission::view_metrics, lane::direct,
             [](exchange& asked) {
               metric_values values;
               add_system_metrics(values);
               json_answer out{asked};
               out.object();
               for (const std::string name :
                    {"load_1min", "load_5min", "load_15min", "cpus_total",
                     "mem_total_bytes", "mem_free_bytes"})
                 out.key(name.starts_with("load") ? "avg_" + name : name)
                   .number(values["system/" + name]);
               out.end();
               return out.finish();
             });
}

answer node_api::toggle_logging(const exchange& asked) {
  if (!asked.target.query.empty()) {
    auto level = asked.number("level", -1);
    auto duration = parse_mesos_duration(asked.query("duration"));
    if (!level || *level < 0 || *level > UINT32_MAX || !duration)
      return fail(errc::invalid_argument,
                  "the query must be like level=1&duration=5mins");
    logging_.set(
      static_cast<uint32_t>(*level),
      std::min<std::chrono::milliseconds>(*duration, std::chrono::years{1}));
  }
  return text_response(200, std::to_string(logging_.level()));
}

v1::node::Version node_api::version() const {
  v1::node::Version version;
  auto& info = *version.mutable_version_info();
  info.set_version(mesos_version);
  info.set_build_date("");
  info.set_build_time(0);
  info.set_build_user("");
  info.set_git_tag(facts_.software);
  return version;
}

void node_api::add_version(json_stream& out) const {
  out.key("version").text(mesos_version).key("git_tag").text(facts_.software);
  out.key("build_date")
    .text("")
    .key("build_time")
    .number(0)
    .key("build_user")
    .text("");
}

v1::node::Flags node_api::flags() const {
  v1::node::Flags list;
  for (const auto& [name, value] : facts_.flags) {
    auto& flag = *list.add_flags();
    flag.set_name(name);
    std::ranges::replace(*flag.mutable_name(), '-', '_');
    flag.set_value(value);
  }
  return list;
}

void node_api::add_flags(json_stream& out, const exchange& asked) const {
  auto list
    = asked.check_access(permission::administer) ? v1::node::Flags{} : flags();
  out.key("flags").object();
  for (const auto& flag : list.flags())
    out.key(flag.name()).text(flag.value());
  out.end();
}

result<metric_values> node_api::metrics_for(const principal_ptr& who) {
  auto values = metrics();
  if (values && !scope_of(who).empty())
    erase_activity_metrics(*values);
  else if (values && facts_.operator_metrics)
    values->merge(facts_.operator_metrics());
  return values;
}

result<v1::node::Metrics> node_api::metric_list(const principal_ptr& who) {
  auto values = metrics_for(who);
  if (!values)
    return std::move(values.error());
  add_role_metrics(who, *values);
  v1::node::Metrics list;
  for (const auto& [name, value] : *values) {
    auto& one = *list.add_metrics();
    one.set_name(name);
    one.set_value(value);
  }
  return list;
}

double node_api::uptime_seconds() const {
  return std::chrono::duration<double>(std::chrono::system_clock::now()
                                       - facts_.started)
    .count();
}

result<v1::node::Files> node_api::list_files(const principal_ptr& /*who*/,
                                             const std::string& /*path*/) {
  return fail(errc::not_found, "only agents have files");
}

result<v1::node::FilePart>
node_api::read_file(const principal_ptr& /*who*/,
                    const v1::node::ReadFile& /*part*/) {
  return fail(errc::not_found, "only agents have files");
}

permission permission_of_call(std::string_view type) {
  if (type == "GET_HEALTH" || type == "GET_VERSION")
    return permission::identify;
  if (type == "GET_METRICS")
    return permission::view_metrics;
  if (type == "GET_FLAGS" || type.ends_with("_LOGGING_LEVEL"))
    return permission::administer;
  auto reads = type.starts_with("GET_") || type.starts_with("WAIT_")
               || type == "SUBSCRIBE" || type == "LIST_FILES"
               || type == "READ_FILE" || type == "ATTACH_CONTAINER_OUTPUT";
  return reads ? permission::view : permission::operate;
}

} // namespace agora::mesos
