// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/scheduler_server.hpp"

#include "actors/frameworks/kit/request_memory.hpp"
#include "runtime/contract/loading_schedulers.hpp"
#include "runtime/http/runtime_route.hpp"
#include "runtime/node/node_program.hpp"

namespace agora::kit {

result<listen_address> managed_listen_address() {
  // NOLINTBEGIN(concurrency-mt-unsafe): nothing sets a variable.
  const auto* host = std::getenv("HOST");
  const auto* port = std::getenv("PORT0");
  // NOLINTEND(concurrency-mt-unsafe)
  auto number = setting_codec<uint32_t>::parse(port != nullptr ? port : "0");
  if (host == nullptr || !number || *number > UINT16_MAX)
    return fail(errc::invalid_config,
                "a managed scheduler needs HOST and PORT0, or --listen");
  return listen_address{{host, static_cast<uint16_t>(*number)}};
}

result<std::function<void()>>
serve_scheduler(caf::actor_system& system, node_control& control,
                framework_options framework, host_options host,
                bound_socket& listener, const std::string& listen_host,
                std::optional<size_t> memory, const std::string& open_prefix) {
  http_server_options options;
  options.any_host = !is_loopback(listen_host);
  options.host_names = {host.driver.info.hostname()};
  options.guard = host.node.guard;
  options.login_prefix = open_prefix;
  if (memory) {
    options.total_body_bytes = std::min(options.total_body_bytes, *memory / 2);
    host.make = [make = host.make, bytes = *memory](uint64_t seed) {
      auto made = make(seed);
      made.machine->commits().budget().set_memory(bytes);
      return made;
    };
  }
  auto managed = std::move(framework.driver.managed);
  if (managed)
    host.driver.info.mutable_labels()->add_labels()->set_key(
      std::string{loading_label});
  framework.driver = host.driver;
  framework.driver.managed = std::move(managed);
  auto node = host.node;
  auto keeper = spawn_scheduler_keeper(system, control, std::move(framework),
                                       std::move(host));
  auto started = http_server::start(
    listener.socket.take(), options,
    with_runtime_route(
      node.name, node.role,
      [keeper, memory](http_request request, http_reply_ptr reply) {
        if (auto refusal
            = memory ? refuse_oversized(request.body, *memory) : std::nullopt)
          return reply->send(std::move(*refusal));
        caf::anon_send(keeper,
                       api_request{std::move(request), std::move(reply)});
      }));
  if (!started) {
    stop_scheduler_keeper(keeper);
    return started.error();
  }
  auto server
    = std::make_shared<std::unique_ptr<http_server>>(std::move(*started));
  return std::function<void()>{[keeper, server] {
    stop_scheduler_keeper(keeper);
    server->reset();
  }};
}

} // namespace agora::kit
