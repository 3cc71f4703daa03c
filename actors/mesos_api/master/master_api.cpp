// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/master_api.hpp"

#include "actors/doctor/node_probe.hpp"
#include "actors/mesos_api/master/leader_announcer.hpp"
#include "actors/mesos_api/master/operator_changes.hpp"
#include "actors/mesos_api/master/operator_reads.hpp"
#include "actors/mesos_api/master/scheduler_api.hpp"
#include "actors/mesos_api/protocol/legacy_json.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <algorithm>

namespace agora::mesos {

using v1::master::Call;
using v1::master::Response;

namespace {

void add_allocator_metrics(const session::RoleSummary& role,
                           metric_values& values) {
  values["allocator/mesos/roles/" + role.name() + "/shares/dominant"]
    = role.dominant_share();
  auto add
    = [&](const std::string& resource, const char* bound, double amount) {
        auto prefix = "allocator/mesos/quota/roles/" + role.name()
                      + "/resources/" + resource + "/";
        values[prefix + bound] = amount;
        auto held
          = std::ranges::find(role.allocated(), resource, &v1::Resource::name);
        values[prefix + "offered_or_allocated"]
          = held != role.allocated().end() ? held->scalar().value() : 0;
      };
  for (const auto& [resource, amount] : role.guarantees())
    add(resource, "guarantee", amount);
  for (const auto& [resource, amount] : role.limits())
    add(resource, "limit", amount);
}

void add_framework_metrics(const session::FrameworkSummary& framework,
                           metric_values& values) {
  constexpr size_t name_bytes = 256;
  std::string prefix = "master/frameworks/";
  for (auto c : framework.info().name().substr(0, name_bytes))
    prefix += c == '/' ? "%2F" : percent_encode({&c, 1});
  prefix += "/" + framework.info().id().value() + "/";
  for (const auto& [name, value] : framework.metrics())
    values[prefix + name] = static_cast<double>(value);
}

} // namespace

master_api::master_api(node_facts facts, master_handles node,
                       v1::MasterInfo info)
  : node_api(*node.system, std::move(facts)),
    node_(std::move(node)),
    info_(std::move(info)),
    events_(node_) {
  // nop
}

void master_api::add_routes(router& routes) {
  node_api::add_routes(routes);
  add_scheduler_api(routes, node_);
  add_legacy_reads(routes, *this);
  add_legacy_calls(routes, node_);
  routes.on_not_leader([this](exchange& asked) {
    return redirect(asked.request.target, false);
  });
  routes.add("api/v1", permission::identify, lane::quick,
             [this, &routes](exchange& asked) {
               return operate(routes, asked);
             });
  routes.add("redirect", permission::identify, lane::quick, [this](exchange&) {
    return redirect("", true);
  });
  routes.add("masters", permission::view_cluster, lane::quick,
             [this](exchange&) -> answer {
               auto masters = master_reader{node_, nullptr}.masters();
               if (!masters)
                 return std::move(masters.error());
               return http_response{200,
                                    {{"Content-Type", media_type(codec::json)}},
                                    to_json(*masters)};
             });
}

answer master_api::redirect(const std::string& target,
                            bool also_to_self) const {
  auto masters = master_reader{node_, nullptr}.masters();
  if (!masters)
    return std::move(masters.error());
  for (const auto& one : masters->masters())
    if (one.number() == masters->leader() && one.has_http_address()
        && (also_to_self || one.number() != masters->answered_by()))
      // Without a scheme, as Mesos has it: clients parse exactly this form.
      return http_response{
        307,
        {{"Location", "//" + one.http_address()
                        + (target.starts_with('/') ? target : "")}}};
  return text_response(503, "No leader elected");
}

result<metric_values> master_api::metrics() {
  master_reader reader{node_, nullptr};
  auto masters = reader.masters();
  if (!masters)
    return std::move(masters.error());
  metric_values values{{"master/elected", 0},
                       {"master/masters_connected", 0},
                       {"master/masters_disconnected", 0}};
  for (auto may_be_old : {false, true}) {
    session::ToolRequest request;
    request.mutable_get_metrics();
    request.set_may_be_old(may_be_old);
    // Both fail before the cluster is bootstrapped.
    if (auto response = reader.ask(request)) {
      for (const auto& one : response->metrics().metrics())
        values[one.name()] = one.value();
      break;
    }
  }
  for (const auto& one : masters->masters())
    ++values[one.connected() ? "master/masters_connected"
                             : "master/masters_disconnected"];
  values["master/diverged_members"] = static_cast<double>(std::ranges::count_if(
    masters->masters(), &session::MasterEntry::has_divergence));
  values["master/has_leader"] = masters->leader() != 0 ? 1 : 0;
  values["master/log_term"] = static_cast<double>(masters->term());
  values["master/log_commit_index"]
    = static_cast<double>(masters->commit_index());
  values["master/log_applied_index"]
    = static_cast<double>(masters->applied_index());
  values["master/uptime_secs"] = uptime_seconds();
  values["registrar/log/recovered"] = masters->cluster_id().empty() ? 0 : 1;
  values["registrar/log/ensemble_size"]
    = static_cast<double>(std::ranges::count(masters->masters(), false,
                                             &session::MasterEntry::learner));
  values["master/operator_event_stream_subscribers"]
    = static_cast<double>(events_.subscribers());
  add_revocable_metrics("master/", values);
  if (node_.announcer != nullptr)
    values["master/zookeeper_published"]
      = node_.announcer->state().is_published ? 1 : 0;
  if (node_.add_metrics)
    node_.add_metrics(values);
  add_system_metrics(values);
  values["system/disk_used_ratio"] = doctor::node_probe::fullest_disk();
  return values;
}

void master_api::add_role_metrics(const principal_ptr& who,
                                  metric_values& values) {
  if (values["master/elected"] == 0)
    return;
  // A token for metrics may not list roles or frameworks itself.
  master_reader reader{node_, nullptr};
  auto is_visible = [&](std::string_view role) {
    auto denied = authorize(who, permission::view_metrics, role);
    return !denied;
  };
  if (auto roles = reader.roles())
    for (const auto& role : roles->roles())
      if (is_visible(role.name()))
        add_allocator_metrics(role, values);
  if (auto frameworks = reader.frameworks_with_metrics())
    for (const auto& framework : frameworks->frameworks())
      if (is_visible(scope_of(framework.info())))
        add_framework_metrics(framework, values);
}

result<Response::GetMaster> master_api::describe(master_reader& reader) const {
  auto response = reader.ask(&session::ToolRequest::mutable_get_status);
  if (!response)
    return std::move(response.error());
  const auto& cluster = response->status();
  Response::GetMaster master;
  *master.mutable_master_info() = info_;
  master.mutable_master_info()->set_id(
    to_string(epoch{cluster.epoch().generation(), cluster.epoch().term()}));
  master.set_start_time(to_seconds(to_nanoseconds(facts().started)));
  master.set_elected_time(to_seconds(cluster.leading_since_ns()));
  return master;
}

answer master_api::read_large(exchange& asked, Call::Type type,
                              codec format) const {
  master_reader reader{node_, asked.who()};
  Response head;
  Response::Type answer_type{};
  Response::Type_Parse(Call::Type_Name(type), &answer_type);
  head.set_type(answer_type);
  streamed_body body{asked.reply, {{"Content-Type", media_type(format)}}};
  message_stream out{format, head, [&](std::string part) {
                       return body.write(std::move(part));
                     }};
  out.enter(ascii_lower(Call::Type_Name(type)));
  status bad;
  if (type == Call::GET_AGENTS) {
    auto agents = reader.agents();
    bad = agents ? write_get_agents(*agents, out) : agents.error();
  } else if (auto view = reader.view(type == Call::GET_STATE); !view) {
    bad = view.error();
  } else if (type == Call::GET_STATE) {
    bad = write_get_state(*view, out);
  } else if (type == Call::GET_TASKS) {
    bad = write_get_tasks(*view, out);
  } else if (type == Call::GET_FRAMEWORKS) {
    bad = write_get_frameworks(*view, out);
  } else {
    bad = write_get_executors(*view, out);
  }
  if (bad)
    return bad;
  return body.finish(out.finish());
}

answer master_api::operate(router& routes, exchange& asked) {
  Call call;
  if (auto refusal = decode_operator_call(asked.request, call))
    return *refusal;
  auto format = accepted_codec(asked.request).value_or(codec::json);
  Response response;
  if (auto common = answer_common(asked.who(), call, response, format))
    return *common;
  auto type = call.type();
  if (type == Call::SUBSCRIBE)
    return routes.run(lane::bulk, asked, [this, format](exchange& same) {
      return events_.subscribe(same, format);
    });
  if (type == Call::GET_STATE || type == Call::GET_TASKS
      || type == Call::GET_FRAMEWORKS || type == Call::GET_EXECUTORS
      || type == Call::GET_AGENTS)
    return routes.run(lane::bulk, asked, [this, type, format](exchange& same) {
      return read_large(same, type, format);
    });
  master_reader reader{node_, asked.who()};
  if (!Call::Type_Name(type).starts_with("GET_"))
    return make_change(call, reader);
  if (type == Call::GET_MASTER) {
    auto master = describe(reader);
    if (!master)
      return std::move(master.error());
    response.mutable_get_master()->Swap(&*master);
  } else if (auto bad = read_small(type, reader, response)) {
    return bad;
  }
  return respond(call, response, format);
}

} // namespace agora::mesos
