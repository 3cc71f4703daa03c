// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/runs/http_framework.hpp"

#include "actors/scheduler/framework_program.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <sys/socket.h>

#include <array>
#include <fcntl.h>

namespace agora::load {

result<api_connection> api_connection::open(const node_address& master) {
  auto socket = tcp_connect(master, std::chrono::seconds{10});
  if (!socket)
    return std::move(socket.error());
  const timeval silence{60, 0};
  ::fcntl(socket->get(), F_SETFL, 0);
  ::setsockopt(socket->get(), SOL_SOCKET, SO_RCVTIMEO, &silence,
               sizeof silence);
  return api_connection{std::move(*socket)};
}

std::string api_connection::request(const char* path,
                                    const google::protobuf::MessageLite& call,
                                    const std::string& stream_id) {
  auto body = call.SerializeAsString();
  return std::string{"POST "} + path
         + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: "
           "application/x-protobuf\r\nAccept: application/x-protobuf\r\n"
         + (stream_id.empty() ? "" : "Mesos-Stream-Id: " + stream_id + "\r\n")
         + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

bool api_connection::send(const std::string& requests) {
  return ::send(socket_.get(), requests.data(), requests.size(), MSG_NOSIGNAL)
         == std::ssize(requests);
}

bool api_connection::receive() {
  std::array<char, 65536> buffer;
  auto got = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
  input_.erase(0, std::exchange(read_, 0));
  input_.append(buffer.data(), std::max<ssize_t>(got, 0));
  return got > 0;
}

std::optional<std::string> api_connection::read_until(std::string_view end) {
  while (input_.find(end, read_) == std::string::npos)
    if (!receive())
      return std::nullopt;
  auto text = input_.substr(read_, input_.find(end, read_) - read_);
  read_ += text.size() + end.size();
  return text;
}

std::optional<std::string> api_connection::read_head() {
  return read_until("\r\n\r\n");
}

std::optional<std::string> api_connection::read_record() {
  auto length = read_until("\r\n") ? read_until("\n") : std::nullopt;
  if (!length)
    return std::nullopt;
  auto bytes = std::strtoull(length->c_str(), nullptr, 10);
  while (input_.size() - read_ < bytes + 2)
    if (!receive())
      return std::nullopt;
  return input_.substr(std::exchange(read_, read_ + bytes + 2), bytes);
}

status run_http_framework(const node_address& master, launch_share share) {
  using v1::scheduler::Call;
  constexpr const char* path = "/api/v1/scheduler";
  constexpr size_t calls_at_once = 256;
  auto events = api_connection::open(master);
  auto sender = api_connection::open(master);
  if (!events || !sender)
    return events ? sender.error() : events.error();
  Call subscribe;
  subscribe.set_type(Call::SUBSCRIBE);
  auto& info = *subscribe.mutable_subscribe()->mutable_framework_info();
  info.set_name("agora-load-http");
  info.set_user(current_user());
  events->send(api_connection::request(path, subscribe));
  auto head = events->read_head().value_or("");
  const std::string header = "Mesos-Stream-Id: ";
  if (head.find(header) == std::string::npos)
    return fail(errc::conflict, "SUBSCRIBE was refused: " + head);
  auto stream_id = head.substr(head.find(header) + header.size(), 36);
  load_book book{std::make_shared<load_totals>()};
  auto left = share.tasks;
  auto waiting
    = book.launch(std::move(share), std::chrono::steady_clock::now());
  v1::FrameworkID id;
  for (v1::scheduler::Event event; left > 0;) {
    auto record = events->read_record();
    if (!record || !event.ParseFromString(*record))
      return fail(errc::session_lost, "the event stream has ended");
    if (event.has_subscribed())
      id = event.subscribed().framework_id();
    const auto& update = event.update().status();
    left -= update.state() == v1::TASK_FINISHED ? 1 : 0;
    if (update.has_uuid())
      waiting.push_back(calls::acknowledge(update));
    for (auto& call : book.receive(event, std::chrono::steady_clock::now()))
      waiting.push_back(std::move(call));
    if (events->has_input() && waiting.size() < calls_at_once && left > 0)
      continue;
    std::string requests;
    for (auto& call : waiting) {
      *call.mutable_framework_id() = id;
      // As actor frameworks have it by default.
      if (call.has_accept())
        call.mutable_accept()->mutable_filters()->set_refuse_seconds(0);
      requests += api_connection::request(path, call, stream_id);
    }
    sender->send(requests);
    for (; !waiting.empty(); waiting.pop_back())
      if (auto answer = sender->read_head().value_or("");
          !answer.starts_with("HTTP/1.1 202"))
        return fail(errc::conflict, "a call was refused: " + answer);
  }
  return {};
}

} // namespace agora::load
