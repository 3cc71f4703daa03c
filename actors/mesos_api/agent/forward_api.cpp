// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/agent/forward_api.hpp"

#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/process/host_sockets.hpp"
#include "runtime/process/network_namespace.hpp"
#include "runtime/process/unique_fd.hpp"

#include <fcntl.h>
#include <sched.h>

namespace agora::mesos {

namespace {

result<owned_socket> connect_to_own(uint16_t port) {
  std::vector<std::string> hosts{"127.0.0.1", "::1"};
  if (auto servers = list_sockets({{port, false}}, socket_selection::servers))
    for (const auto& one : *servers)
      // With IP_FREEBIND, a task can listen on another machine's address.
      if (own_address_towards({one.address, port}) == one.address)
        hosts = {one.address};
  for (const auto& host : hosts)
    if (auto made = tcp_connect({host, port}, std::chrono::seconds{10});
        made || code_of(made.error()) == errc::timeout)
      return made;
  return fail(errc::conflict,
              "nothing listens on the task's port " + std::to_string(port));
}

/// @param space A network namespace; empty for the agent's.
result<owned_socket> connect_within(const std::filesystem::path& space,
                                    uint16_t port) {
  if (space.empty())
    return connect_to_own(port);
  result<owned_socket> made
    = fail(errc::conflict, "the task's network is gone");
  run_within(space, [&] {
    made = connect_to_own(port);
  });
  return made;
}

std::string connection_key(const exchange& asked) {
  return (asked.who() ? asked.who()->id() : "") + " " + asked.query("id");
}

} // namespace

answer forward_api::open(const container_api& containers,
                         const std::filesystem::path& work_dir,
                         const exchange& asked) {
  auto port = asked.number("port", 0);
  if (!port || *port == 0 || *port > UINT16_MAX)
    return fail(errc::invalid_argument, "port must be from 1 to 65535");
  session::ContainerRequest request;
  request.mutable_forward()->set_id(asked.query("container"));
  request.mutable_forward()->set_port(static_cast<uint32_t>(*port));
  auto allowed = containers.ask(request);
  if (!allowed || asked.query("id").empty())
    return allowed ? answer{http_response{}} : allowed.error();
  const auto& group = allowed->network_group();
  auto space = group.empty() ? "" : group_directory(work_dir, group) / "net";
  auto made = connect_within(space, static_cast<uint16_t>(*port));
  if (!made)
    return made.error();
  auto socket = std::make_shared<forwarded_socket>(
    std::move(*made), [weak = std::weak_ptr{asked.reply}] {
      auto reply = weak.lock();
      return reply && reply->is_open();
    });
  auto owner = share_owner(asked.who().get());
  std::unique_lock guard{mutex_};
  if (!open_.admits(owner, forwarded_socket::connections_limit))
    return fail(errc::limit_reached, "the agent forwards too many connections");
  if (!unfed_.emplace(connection_key(asked), socket).second)
    return fail(errc::already_exists, "another connection has this id");
  open_.add(owner);
  guard.unlock();
  asked.reply->begin_stream({{"Content-Type", recordio_type}});
  for (std::string record = "0\n"; !record.empty(); record = socket->read()) {
    asked.reply->write(std::make_shared<const std::string>(record));
    asked.reply->await_room();
  }
  guard.lock();
  unfed_.erase(connection_key(asked));
  open_.remove(owner);
  return answered();
}

answer forward_api::feed(const exchange& asked) {
  std::unique_lock guard{mutex_};
  auto found = unfed_.extract(connection_key(asked));
  guard.unlock();
  if (!found)
    return fail(errc::not_found, "no connection with this id awaits input");
  std::optional part{asked.request.body};
  while (part && found.mapped()->write(*part))
    part = asked.reply->read_body();
  found.mapped()->finish_writing();
  return part ? text_response(409, "a record is malformed, or came too late")
              : http_response{};
}

size_t forward_api::open_connections() {
  const std::lock_guard guard{mutex_};
  return open_.total();
}

} // namespace agora::mesos
