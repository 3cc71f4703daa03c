// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/master_api.hpp"
#include "actors/mesos_api/master/operator_changes.hpp"
#include "actors/mesos_api/master/operator_reads.hpp"
#include "actors/mesos_api/protocol/legacy_json.hpp"
#include "runtime/base/words.hpp"

namespace agora::mesos {

namespace {

using v1::master::Call;
using v1::master::Response;

/// Makes the operator call of a request that is not a GET.
using call_reader = status (*)(const exchange& asked, Call& call);

/// Writes what a GET returns of the operator API's answer.
using answer_writer = void (*)(json_stream& out, const Response& response);

struct legacy_endpoint {
  const char* path;
  const char* methods;
  call_reader read_call;
  Call::Type get = Call::UNKNOWN;
  answer_writer write = nullptr;
};

std::string form_field(const exchange& asked, const char* name) {
  auto form = parse_target("/?" + asked.request.body);
  return form ? std::string{field_value(form->query, name)} : std::string{};
}

/// Reads `json` as the value of one field of `message`.
status decode_field(const std::string& field, const std::string& json,
                    google::protobuf::Message& message) {
  if (trim_blanks(json).empty())
    return fail(errc::invalid_argument, field + " is missing");
  return decode_json("{\"" + field + "\":" + json + "}", message);
}

template <Call::Type Type, auto Content>
status read_resource_form(const exchange& asked, Call& call) {
  constexpr auto has_volumes
    = Type == Call::CREATE_VOLUMES || Type == Call::DESTROY_VOLUMES;
  const auto* field = has_volumes ? "volumes" : "resources";
  call.set_type(Type);
  auto& content = *(call.*Content)();
  content.mutable_agent_id()->set_value(form_field(asked, "slaveId"));
  if (content.agent_id().value().empty())
    return fail(errc::invalid_argument, "slaveId is missing");
  if (auto source = form_field(asked, "source");
      Type == Call::RESERVE_RESOURCES && !source.empty())
    if (auto bad = decode_field("source", source, content))
      return bad;
  return decode_field(field, form_field(asked, field), content);
}

status read_teardown(const exchange& asked, Call& call) {
  call.set_type(Call::TEARDOWN);
  auto id = form_field(asked, "frameworkId");
  call.mutable_teardown()->mutable_framework_id()->set_value(id);
  return id.empty() ? fail(errc::invalid_argument, "frameworkId is missing")
                    : status{};
}

status read_weights(const exchange& asked, Call& call) {
  call.set_type(Call::UPDATE_WEIGHTS);
  return decode_field("weight_infos", asked.request.body,
                      *call.mutable_update_weights());
}

status read_quota(const exchange& asked, Call& call) {
  if (asked.request.method == "DELETE") {
    call.set_type(Call::REMOVE_QUOTA);
    call.mutable_remove_quota()->set_role(join_words(asked.target.path, "/"));
    return {};
  }
  call.set_type(Call::SET_QUOTA);
  return decode_json(asked.request.body,
                     *call.mutable_set_quota()->mutable_quota_request());
}

status read_schedule(const exchange& asked, Call& call) {
  call.set_type(Call::UPDATE_MAINTENANCE_SCHEDULE);
  return decode_json(
    asked.request.body,
    *call.mutable_update_maintenance_schedule()->mutable_schedule());
}

template <Call::Type Type, auto Content>
status read_machine_list(const exchange& asked, Call& call) {
  call.set_type(Type);
  return decode_field("machines", asked.request.body, *(call.*Content)());
}

constexpr auto legacy_endpoints = std::to_array<legacy_endpoint>({
  {"reserve", "POST",
   read_resource_form<Call::RESERVE_RESOURCES,
                      &Call::mutable_reserve_resources>},
  {"unreserve", "POST",
   read_resource_form<Call::UNRESERVE_RESOURCES,
                      &Call::mutable_unreserve_resources>},
  {"create-volumes", "POST",
   read_resource_form<Call::CREATE_VOLUMES, &Call::mutable_create_volumes>},
  {"destroy-volumes", "POST",
   read_resource_form<Call::DESTROY_VOLUMES, &Call::mutable_destroy_volumes>},
  {"teardown", "POST", read_teardown},
  {"machine/down", "POST",
   read_machine_list<Call::START_MAINTENANCE,
                     &Call::mutable_start_maintenance>},
  {"machine/up", "POST",
   read_machine_list<Call::STOP_MAINTENANCE, &Call::mutable_stop_maintenance>},
  {"weights", "GET, PUT", read_weights, Call::GET_WEIGHTS,
   [](json_stream& out, const Response& response) {
     write_messages(out, response.get_weights().weight_infos());
   }},
  {"quota", "GET, POST, DELETE", read_quota, Call::GET_QUOTA,
   [](json_stream& out, const Response& response) {
     out.message(response.get_quota().status());
   }},
  {"maintenance/schedule", "GET, POST", read_schedule,
   Call::GET_MAINTENANCE_SCHEDULE,
   [](json_stream& out, const Response& response) {
     out.message(response.get_maintenance_schedule().schedule());
   }},
  {"maintenance/status", "GET", nullptr, Call::GET_MAINTENANCE_STATUS,
   [](json_stream& out, const Response& response) {
     out.message(response.get_maintenance_status().status());
   }},
});

answer serve_legacy(const legacy_endpoint& endpoint, const exchange& asked,
                    const master_handles& node) {
  if (auto denied = asked.check_access(
        asked.request.method == "GET" ? permission::view : permission::operate))
    return denied;
  master_reader reader{node, asked.who()};
  if (asked.request.method != "GET") {
    Call call;
    if (auto bad = endpoint.read_call(asked, call))
      return bad;
    return make_change(call, reader);
  }
  Response response;
  if (auto bad = read_small(endpoint.get, reader, response))
    return bad;
  json_answer out{asked};
  endpoint.write(out, response);
  return out.finish();
}

} // namespace

void add_legacy_calls(router& routes, const master_handles& node) {
  for (const auto& endpoint : legacy_endpoints)
    routes.add(
      endpoint.path, permission::view, lane::quick,
      [&endpoint, node](exchange& asked) {
        return serve_legacy(endpoint, asked, node);
      },
      endpoint.methods);
}

} // namespace agora::mesos
