// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/agent/agent_api.hpp"

#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/doctor/node_probe.hpp"
#include "actors/mesos_api/agent/agent_views.hpp"
#include "actors/mesos_api/agent/executor_api.hpp"
#include "actors/mesos_api/protocol/legacy_json.hpp"
#include "runtime/security/project_access.hpp"

namespace agora::mesos {

agent_api::agent_api(node_facts facts, caf::actor_system& system,
                     agent_actor agent, const std::filesystem::path& work_dir)
  : node_api(system, std::move(facts)),
    system_(system),
    agent_(std::move(agent)),
    caches_(work_dir),
    sandboxes_(sandbox_root(work_dir).lexically_normal()),
    run_directory_(run_directory(work_dir)) {
  // nop
}

void agent_api::add_routes(router& routes) {
  node_api::add_routes(routes);
  add_executor_api(routes, system_, agent_);
  auto forward = [this](const exchange& asked) {
    return asked.target.path.empty() ? forwards_.open(
             containers(asked.who()), run_directory_.parent_path(), asked)
                                     : forwards_.feed(asked);
  };
  routes.add("agora/forward", permission::operate, lane::attached,
             for_projects<route_handler>(forward), "POST");
  auto add = [&](const char* path, lane where,
                 answer (agent_api::*handle)(exchange&)) {
    routes.add(path, permission::view, where,
               for_projects<route_handler>(std::bind_front(handle, this)));
  };
  routes.add(
    "api/v1", permission::identify, lane::direct,
    [this, &routes](exchange& asked) -> answer {
      if (ascii_lower(field_value(asked.request.headers, "Content-Type"))
          == recordio_type)
        return routes.run(lane::attached, asked,
                          std::bind_front(&container_api::attach_input,
                                          containers(asked.who())));
      return routes.run(lane::quick, std::move(asked),
                        [this, &routes](exchange& again) {
                          return operate(routes, again);
                        });
    });
  routes.add(
    "agora/logs", permission::view, lane::logs,
    for_projects<route_handler>(std::bind_front(&agent_api::poll_logs, this)),
    "POST");
  routes.add("agora/built", permission::operate, lane::download,
             for_projects<route_handler>(
               std::bind_front(&agent_api::send_built_blob, this)),
             "GET");
  // Mesos had the names with ".json" up to 1.7.
  for (const auto* path : {"files/browse", "files/browse.json"})
    add(path, lane::bulk, &agent_api::browse);
  for (const auto* path : {"files/read", "files/read.json"})
    add(path, lane::quick, &agent_api::read);
  for (const auto* path : {"files/download", "files/download.json"})
    add(path, lane::download, &agent_api::download);
  for (const auto* path : {"files/debug", "files/debug.json"})
    add(path, lane::bulk, &agent_api::list_sandboxes);
  for (const std::string_view path :
       {"state", "state.json", "containers", "monitor/statistics",
        "monitor/statistics.json"})
    routes.add(
      path, permission::view, lane::bulk,
      for_projects<route_handler>([this, is_state = path.starts_with("state")](
                                    exchange& asked) -> answer {
        auto held = view(asked.who(), is_state);
        if (!held)
          return std::move(held.error());
        json_answer out{asked};
        if (is_state) {
          add_version(out.object());
          add_flags(out, asked);
          out.key("start_time")
            .number(to_seconds(to_nanoseconds(facts().started)));
          add_agent_state(out, *held);
          out.end();
        } else {
          auto usage = containers(asked.who()).list();
          write_containers(out, *held,
                           usage ? *usage : session::ContainerList{});
        }
        return out.finish();
      }));
}

result<session::AgentView> agent_api::view(const principal_ptr& who,
                                           bool with_history) const {
  session::ToolRequest request;
  request.mutable_get_agent_view();
  request.set_may_be_old(with_history);
  auto response = node_client{system_, agent_, who}.ask(std::move(request));
  if (!response)
    return std::move(response.error());
  response->mutable_agent_view()->mutable_info()->set_port(
    facts().address.port);
  return std::move(*response->mutable_agent_view());
}

result<metric_values> agent_api::metrics() {
  auto held = view(nullptr);
  if (!held)
    return std::move(held.error());
  auto counted = node_client{system_, agent_, nullptr}.ask(
    &session::ToolRequest::mutable_get_metrics);
  if (!counted)
    return std::move(counted.error());
  auto values = agent_metrics(*held);
  for (const auto& one : counted->metrics().metrics())
    values[one.name()] = one.value();
  values["slave/uptime_secs"] = uptime_seconds();
  values["slave/forwarded_connections"]
    = static_cast<double>(forwards_.open_connections());
  values["logs/served_lines"] = static_cast<double>(served_log_lines_);
  caches_.add_metrics(values);
  add_system_metrics(values);
  values["system/disk_used_ratio"] = doctor::node_probe::fullest_disk();
  return values;
}

std::vector<metric> agent_api::labelled_metrics(const principal_ptr& who) {
  auto usage = containers(who).list();
  return usage ? container_metrics(*usage) : std::vector<metric>{};
}

answer agent_api::operate(router& routes, exchange& asked) {
  auto& headers = asked.request.headers;
  // The records of a stream have a type of their own.
  auto stream_type = ascii_lower(field_value(headers, "Accept"));
  if (stream_type == recordio_type) {
    std::string records{field_value(headers, "Message-Accept")};
    headers.emplace(headers.begin(), "Accept",
                    records.empty() ? "*/*" : records);
  }
  v1::agent::Call call;
  if (auto refusal = decode_operator_call(asked.request, call))
    return *refusal;
  auto format = accepted_codec(asked.request).value_or(codec::json);
  v1::agent::Response response;
  if (auto common = answer_common(asked.who(), call, response, format))
    return *common;
  if (auto done
      = containers(asked.who()).operate(routes, asked, call, stream_type))
    return *done;
  auto lists_containers = call.type() == v1::agent::Call::GET_CONTAINERS;
  auto held = view(asked.who(), !lists_containers);
  if (!held)
    return std::move(held.error());
  if (lists_containers) {
    auto usage = containers(asked.who()).list();
    if (!usage)
      return std::move(usage.error());
    list_containers(*held, *usage, call.get_containers().show_nested(),
                    *response.mutable_get_containers());
  } else if (!read_agent_view(call.type(), *held, response))
    return text_response(501, v1::agent::Call::Type_Name(call.type())
                                + " is not implemented");
  return respond(call, response, format);
}

} // namespace agora::mesos
