// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/client.hpp"

#include "actors/durable/caller/caller_actor.hpp"
#include "actors/durable/caller/service_url.hpp"
#include "actors/durable/rules.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/workers/owned_actor.hpp"

namespace agora::durable {

result<client> client::connect(caf::actor_system& system, std::string_view url,
                               std::chrono::milliseconds timeout) {
  if (dynamic_cast<const client_config*>(&system.config()) == nullptr)
    return fail(errc::invalid_config,
                "the actor system needs a durable::client_config");
  if (timeout > shards::receipt_life / 2)
    return fail(errc::invalid_config, "the timeout is at most five minutes");
  auto service = shards::parse_service_url(url);
  auto credentials
    = service ? make_credentials(service->ca, service->token) : service.error();
  if (!credentials)
    return credentials.error();
  auto peers = split_words(service->peers, ",");
  auto link
    = system.spawn(tcp_link, tcp_link_options{.credentials = *credentials});
  auto caller = shards::spawn_caller(
    system, {{peers.begin(), peers.end()}, link, secure_random(12), timeout});
  client made;
  made.caller_ = caf::actor_cast<caf::actor>(caller);
  made.ends_caller_ = std::make_shared<std::pair<owned_actor, owned_actor>>(
    own_actor(link), own_actor(caller));
  return made;
}

caf::response_promise
client::forward(caf::event_based_actor* self, const caf::actor& caller,
                const std::string& actor,
                const google::protobuf::Message& message,
                result<caf::message> (*unpack_reply)(const std::string&)) {
  shards::Request request;
  auto& call = *request.mutable_call();
  call.set_actor(actor);
  call.set_message(message.GetDescriptor()->full_name());
  message.SerializePartialToString(call.mutable_body());
  auto promise = self->make_response_promise();
  // The caller actor has the timeout. One of CAF's would cost a timer.
  self->request(caller, caf::infinite, std::move(request))
    .then(
      [promise, unpack_reply](const shards::Answer& answer) mutable {
        auto failure = shards::failure_of(answer);
        auto reply = failure ? failure : unpack_reply(answer.body());
        if (reply)
          promise.deliver(std::move(*reply));
        else
          promise.deliver(reply.error());
      },
      [promise](const caf::error& why) mutable {
        promise.deliver(why);
      });
  return promise;
}

} // namespace agora::durable
