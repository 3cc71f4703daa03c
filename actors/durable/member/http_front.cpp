// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/member/http_front.hpp"

#include "actors/durable/rules.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/json/json_value.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>

namespace agora::shards {

namespace {

int http_status_of(errc code) {
  switch (code) {
    case errc::invalid_argument:
    case errc::malformed_message:
      return 400;
    case errc::unauthenticated:
      return 401;
    case errc::permission_denied:
      return 403;
    case errc::not_found:
      return 404;
    case errc::conflict:
    case errc::already_exists:
      return 409;
    case errc::too_large:
      return 413;
    case errc::limit_reached:
      return 429;
    case errc::unreachable:
      return 503;
    case errc::timeout:
      return 504;
    default:
      return 500;
  }
}

http_response json_with(int status, std::string body) {
  return {status, {{"Content-Type", "application/json"}}, std::move(body)};
}

/// @param is_final See Answer.
http_response response_to(const status& failure, bool is_final = false) {
  auto code = code_of(failure);
  // A client must repeat that under the same key, as after any 503.
  auto is_busy = !is_final && code == errc::limit_reached;
  return json_with(is_busy ? 503 : http_status_of(code),
                   to_json(json_object{{"code", to_string(code)},
                                       {"message", text_of(failure)},
                                       {"final", is_final}}));
}

result<json_call> read_call(const program_schema& schema,
                            const http_request& request) {
  if (authorize(request.principal, permission::identify))
    return fail(errc::unauthenticated,
                "send the service's token as Authorization: Bearer TOKEN");
  auto target = parse_target(request.target);
  if (request.method != "POST" || !target || target->path.size() != 3)
    return fail(errc::not_found, "calls are POST /TYPE/KEY/MESSAGE");
  // Decoded, it would vanish at a key's end, and the call reach another actor.
  if (ascii_lower(request.target).find("%2f") != std::string::npos)
    return fail(errc::invalid_argument, "a key has no '/'");
  const auto& path = target->path;
  return make_call(schema, path[0] + '/' + path[1], path[2], request.body,
                   field_value(request.headers, "Idempotency-Key"));
}

} // namespace

result<json_call> make_call(const program_schema& schema,
                            const std::string& actor, std::string_view message,
                            std::string_view json, std::string_view key) {
  if (auto bad = check_actor_name(actor))
    return bad;
  auto handler = schema.find_handler(actor, message);
  auto body
    = handler ? schema.from_json((*handler)->message(), json) : handler.error();
  if (!body)
    return body.error();
  json_call made{{}, (*handler)->reply()};
  auto& call = *made.request.mutable_call();
  call.set_actor(actor);
  call.set_message((*handler)->message());
  call.set_body(std::move(*body));
  if (!key.empty())
    call.set_id(std::string{key});
  return made;
}

http_server::handler call_handler(schema_ptr schema, caller_actor caller) {
  return [schema = std::move(schema), caller = std::move(caller)](
           const http_request& request, const http_reply_ptr& reply) {
    auto call = read_call(*schema, request);
    if (!call)
      return reply->send(response_to(call.error()));
    auto done
      = [schema, reply, type = std::move(call->reply)](const Answer& answer) {
          auto failure = failure_of(answer);
          reply->send(failure
                        ? response_to(failure, answer.is_final())
                        : json_with(200, schema->to_json(type, answer.body())));
        };
    caf::anon_send(caller, asked{std::move(call->request), std::move(done)});
  };
}

http_server::handler status_handler(caf::actor_system& system,
                                    keeper_actor keeper) {
  return [&system, keeper = std::move(keeper)](const http_request& request,
                                               const http_reply_ptr& reply) {
    auto is_check = request.target == "/ready";
    if (!is_check && request.target != "/status")
      return reply->send(
        response_to(fail(errc::not_found, "this port has /status and /ready")));
    system.spawn([keeper, reply, is_check](caf::event_based_actor* self) {
      // The server has the timeout, and the keeper answers even if it fails.
      self->request(keeper, caf::infinite, get_member_status{})
        .then(
          [reply, is_check](const MemberStatus& status) {
            reply->send(json_with(is_check && !status.is_ready() ? 503 : 200,
                                  is_check ? "{}" : to_json(status)));
          },
          [reply](const caf::error& why) {
            reply->send(response_to(why));
          });
    });
  };
}

} // namespace agora::shards
