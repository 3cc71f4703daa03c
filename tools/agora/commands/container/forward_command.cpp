// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/messaging/forwarded_socket.hpp"
#include "runtime/security/plain_clients.hpp"
#include "runtime/security/private_values.hpp"
#include "tools/agora/client/container_client.hpp"
#include "tools/agora/client/task_lookup.hpp"
#include "tools/agora/commands/container/container_commands.hpp"

#include <csignal>
#include <future>
#include <random>

namespace agora {

namespace {

constexpr auto is_finished = [](const auto& work) {
  return work.wait_for(std::chrono::seconds{0}) == std::future_status::ready;
};

struct forward_target {
  std::string name;
  std::string container;
  node_address agent;
  /// Where it listens for each port that its app declares.
  std::map<uint16_t, uint16_t> ports = {};
};

result<forward_target> find_forward_target(const tool_settings& settings,
                                           const std::string& name) {
  cluster_client cluster{settings.masters, settings.timeout};
  auto task = find_awake_task(settings, cluster, name);
  auto agent
    = task ? agent_http_address(cluster, task->agent_id()) : task.error();
  auto container = agent ? running_container(settings, *task) : agent.error();
  if (!container)
    return container.error();
  forward_target found{printable(origin_of(*task).short_name), *container,
                       *agent};
  auto is_on_host = task->info().container().network_infos().empty();
  for (const auto& one : task->info().command().environment().variables()) {
    auto declared = setting_codec<uint16_t>::parse(
      one.name().starts_with("PORT_") ? one.name().substr(5) : "");
    if (declared && one.value() == hidden_value)
      return fail(errc::permission_denied, "a viewer may not forward ports");
    if (auto host = setting_codec<uint16_t>::parse(one.value());
        declared && host)
      found.ports[*declared] = is_on_host ? *host : *declared;
  }
  return found;
}

/// Without an `id`, the agent only checks the rights and the port.
status ask_to_forward(const forward_target& to, uint16_t port,
                      const std::string& id = {},
                      const http_client_options& options = {}) {
  auto done = call_agent(
    to.agent, {}, options, "application/recordio",
    options.next_part
      ? "/agora/forward/input?id=" + id
      : "/agora/forward?id=" + id + "&container=" + to.container + "&port="
          + std::to_string(to.ports.contains(port) ? to.ports.at(port) : port));
  return done ? status{} : done.error();
}

/// What the connections of one command share.
struct port_forwarder {
  const tool_settings& settings;
  const std::string& name;
  /// Kept until it fails, so that connections need no master.
  forward_target target;
  std::mutex mutex = {};

  result<forward_target> target_after(const std::string& failed_container) {
    const std::lock_guard guard{mutex};
    if (target.container != failed_container)
      return target;
    auto found = find_forward_target(settings, name);
    if (found && std::exchange(target, *found).container != found->container)
      print_text("new connections go to " + found->name + "\n");
    return found;
  }

  void serve(int accepted, uint16_t port) {
    std::random_device random;
    auto id = std::to_string(random()) + "-" + std::to_string(random());
    std::atomic has_ended = false;
    forwarded_socket socket{owned_socket{accepted}, [&] {
                              return !has_ended;
                            }};
    auto to = target_after({});
    std::shared_future<status> sent;
    http_client_options input;
    http_client_options output;
    input.next_part = std::bind_front(&forwarded_socket::read, &socket);
    output.on_data = [&](std::string_view part) {
      if (!sent.valid())
        sent = std::async(std::launch::async, ask_to_forward, *to, port, id,
                          input);
      return socket.write(part);
    };
    // Without its input, the task might wait for ever.
    output.is_replaced = [&] {
      return sent.valid() && is_finished(sent);
    };
    auto err = ask_to_forward(*to, port, id, output);
    if (err && !sent.valid()) {
      to = target_after(to->container);
      err = to ? ask_to_forward(*to, port, id, output) : to.error();
    }
    if (err && output.is_replaced())
      err = sent.get();
    if (err)
      report(fail(code_of(err), "a connection failed: " + text_of(err)));
    socket.finish_writing();
    has_ended = true;
  }
};

/// @param word [LOCAL:]PORT.
result<std::pair<bound_socket, uint16_t>>
listen_for_port(const forward_target& to, const std::string& word) {
  auto local = setting_codec<uint16_t>::parse(
    word.starts_with(':') ? "0" : word.substr(0, word.find(':')));
  auto port = setting_codec<uint16_t>::parse(word.substr(word.find(':') + 1));
  if (!local || !port || *port == 0)
    return fail(errc::invalid_config, "\"" + word + "\" is not [LOCAL:]PORT");
  auto refusal = ask_to_forward(to, *port);
  auto bound = refusal ? refusal : tcp_listen("127.0.0.1", *local);
  if (!bound)
    return bound.error();
  print_text("127.0.0.1:" + std::to_string(bound->port) + " -> " + to.name + ":"
             + std::to_string(*port) + "\n");
  return std::pair{std::move(*bound), *port};
}

} // namespace

status forward_ports(const tool_settings& settings, const std::string& name,
                     std::vector<std::string> words) {
  auto to = find_forward_target(settings, name);
  if (!to)
    return to.error();
  if (words.empty() && to->ports.size() != 1)
    return fail(errc::invalid_config, "name a port: " + to->name + " declares "
                                        + std::to_string(to->ports.size()));
  if (auto only = to->ports.begin(); words.empty())
    words = {(tcp_listen("127.0.0.1", only->first) ? "" : ":")
             + std::to_string(only->first)};
  std::vector<pollfd> listeners;
  std::map<int, uint16_t> ports;
  for (const auto& word : words) {
    auto made = listen_for_port(*to, word);
    if (!made)
      return made.error();
    listeners.push_back({made->first.socket.take(), POLLIN, 0});
    ports[listeners.back().fd] = made->second;
  }
  std::signal(SIGPIPE, SIG_IGN);
  port_forwarder shared{settings, name, *to};
  for (std::vector<std::future<void>> open;;) {
    ::poll(listeners.data(), listeners.size(), -1);
    std::erase_if(open, is_finished);
    for (auto [listener, port] : ports) {
      owned_socket one{::accept4(listener, nullptr, nullptr, SOCK_NONBLOCK)};
      if (one.get() >= 0 && open.size() >= forwarded_socket::connections_limit)
        report(fail(errc::limit_reached, "too many connections are open"));
      else if (one.get() >= 0 && check_plain_client(one.get()))
        report(fail(errc::permission_denied,
                    "another user's connection is refused; see --allow-user"));
      else if (one.get() >= 0)
        open.push_back(std::async(std::launch::async, &port_forwarder::serve,
                                  &shared, one.take(), port));
    }
  }
}

} // namespace agora
