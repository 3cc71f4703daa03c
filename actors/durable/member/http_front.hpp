// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/interfaces.hpp"
#include "actors/durable/schema.hpp"
#include "runtime/http/http_server.hpp"

namespace agora::shards {

struct json_call {
  Request request;
  /// The type of its reply.
  std::string reply;
};

/// @param key The idempotency key; empty for none.
/// @returns errc::not_found, errc::malformed_message.
result<json_call> make_call(const program_schema& schema,
                            const std::string& actor, std::string_view message,
                            std::string_view json, std::string_view key);

/// Serves POST /TYPE/KEY/MESSAGE, at any member of any shard.
http_server::handler call_handler(schema_ptr schema, caller_actor caller);

/// Serves /status and /ready.
http_server::handler status_handler(caf::actor_system& system,
                                    keeper_actor keeper);

} // namespace agora::shards
