// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/node/logging_switch.hpp"
#include "actors/mesos_api/node/node_metrics.hpp"
#include "actors/mesos_api/protocol/router.hpp"
#include "actors/mesos_api/protocol/streamed_answer.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/security/project_access.hpp"

#include "agora/v1/operator/node.pb.h"

namespace agora::mesos {

/// What a node's HTTP API is told about the node.
struct node_facts {
  /// Where others reach the API.
  node_address address;
  /// "agorad master 0.1.0".
  std::string software;
  std::map<std::string, std::string> flags;
  /// As in api_options.
  std::function<metric_values()> operator_metrics = {};
  wall_time started = std::chrono::system_clock::now();
};

/// The part of the HTTP API that masters and agents have in common: health,
/// version, flags, metrics, logging and files.
class node_api {
public:
  node_api(caf::actor_system& system, node_facts facts);
  virtual ~node_api() = default;

  /// Adds the routes of this class. `routes` must end before this object.
  virtual void add_routes(router& routes);

  const node_facts& facts() const {
    return facts_;
  }

  /// The members that "/state" and "/version" have of the build.
  void add_version(json_stream& out) const;
  /// Empty unless an administrator asks.
  void add_flags(json_stream& out, const exchange& asked) const;

  // These block.
  virtual result<metric_values> metrics() = 0;
  /// Adds those of each role and framework, as far as `who` may see them.
  virtual void add_role_metrics(const principal_ptr& /*who*/,
                                metric_values& /*values*/) {
    // nop
  }
  /// Those that only Prometheus gets.
  virtual std::vector<metric> labelled_metrics(const principal_ptr& /*who*/) {
    return {};
  }
  virtual result<v1::node::Files> list_files(const principal_ptr& who,
                                             const std::string& path);
  virtual result<v1::node::FilePart> read_file(const principal_ptr& who,
                                               const v1::node::ReadFile& part);

  /// Answers the operator calls that all nodes have; nothing for others.
  template <class Call, class Response>
  std::optional<answer> answer_common(const principal_ptr& who,
                                      const Call& call, Response& response,
                                      codec format);

protected:
  double uptime_seconds() const;

private:
  v1::node::Flags flags() const;
  v1::node::Version version() const;
  result<metric_values> metrics_for(const principal_ptr& who);
  result<v1::node::Metrics> metric_list(const principal_ptr& who);
  answer toggle_logging(const exchange& asked);

  node_facts facts_;
  logging_switch logging_;
};

/// What an operator call of a master or an agent needs, by the name of its
/// type.
permission permission_of_call(std::string_view type);

/// Sets the type of `response` to that of `call`, and encodes it.
template <class Call, class Response>
http_response respond(const Call& call, Response& response, codec format) {
  typename Response::Type type{};
  Response::Type_Parse(Call::Type_Name(call.type()), &type);
  response.set_type(type);
  return {
    200, {{"Content-Type", media_type(format)}}, encode(response, format)};
}

/// Reads an operator call, which must have the field that its type names.
/// @returns the refusal, if any.
template <class Call>
std::optional<http_response> decode_operator_call(const http_request& request,
                                                  Call& call) {
  if (auto refusal = decode_call(request, call))
    return refusal;
  if (!call.has_type())
    return text_response(400, "type is missing or unknown");
  const auto& who = request.principal;
  // An executor and a project have their own containers, which the agent
  // checks.
  auto is_on_container
    = Call::Type_Name(call.type()).find("_CONTAINER") != std::string::npos;
  auto is_of_executor
    = is_on_container && who && who->level() == session::Principal::EXECUTOR;
  auto needs = permission_of_call(Call::Type_Name(call.type()));
  if (auto denied = is_of_executor ? status{}
                    : is_on_container
                      ? authorize_in_project(who.get(), needs, scope_of(who))
                      : authorize(who, needs, scope_of(who)))
    return response_for(denied);
  const auto* field = Call::descriptor()->FindFieldByName(
    ascii_lower(Call::Type_Name(call.type())));
  if (field != nullptr && !field->name().starts_with("get_")
      && !Call::GetReflection()->HasField(call, field))
    return text_response(400, field->name() + " is missing");
  return accepted_codec(request) ? std::nullopt
                                 : std::optional{not_acceptable()};
}

template <class Call, class Response>
std::optional<answer>
node_api::answer_common(const principal_ptr& who, const Call& call,
                        Response& response, codec format) {
  auto with = [&]<class Part>(result<Part> part, Part* field) -> answer {
    if (!part)
      return std::move(part.error());
    field->Swap(&*part);
    return respond(call, response, format);
  };
  switch (call.type()) {
    case Call::GET_HEALTH:
      response.mutable_get_health()->set_healthy(true);
      break;
    case Call::GET_FLAGS:
      *response.mutable_get_flags() = flags();
      break;
    case Call::GET_VERSION:
      *response.mutable_get_version() = version();
      break;
    case Call::GET_LOGGING_LEVEL:
      response.mutable_get_logging_level()->set_level(logging_.level());
      break;
    case Call::SET_LOGGING_LEVEL:
      logging_.set(call.set_logging_level().level(),
                   std::chrono::nanoseconds{
                     call.set_logging_level().duration().nanoseconds()});
      return http_response{};
    case Call::GET_METRICS:
      return with(metric_list(who), response.mutable_get_metrics());
    case Call::LIST_FILES:
      return with(list_files(who, call.list_files().path()),
                  response.mutable_list_files());
    case Call::READ_FILE:
      return with(read_file(who, call.read_file()),
                  response.mutable_read_file());
    default:
      return std::nullopt;
  }
  return respond(call, response, format);
}

} // namespace agora::mesos
