// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/container_client.hpp"

#include "runtime/base/record_io.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/http_client.hpp"

#include "agora/v1/operator/agent.pb.h"

#include <sys/ioctl.h>
#include <sys/wait.h>

#include <csignal>
#include <future>
#include <poll.h>
#include <random>
#include <thread>
#include <unistd.h>

namespace agora {

namespace {

using agent_call = v1::agent::Call;
using process_io = v1::agent::ProcessIO;

constexpr const char* protobuf_type = "application/x-protobuf";
constexpr int after_signal = 128;

/// Makes the records of ATTACH_CONTAINER_INPUT.
class input_records {
public:
  input_records(v1::ContainerID container, bool has_terminal, bool reads,
                int input = STDIN_FILENO)
    : container_(std::move(container)),
      has_terminal_(has_terminal),
      reads_(reads),
      input_(input) {
    // nop
  }

  /// Empty after the last one.
  std::string operator()() {
    agent_call call;
    call.set_type(agent_call::ATTACH_CONTAINER_INPUT);
    auto& input = *call.mutable_attach_container_input();
    if (has_ended_)
      return {};
    input.set_type(has_begun_ ? agent_call::AttachContainerInput::PROCESS_IO
                              : agent_call::AttachContainerInput::CONTAINER_ID);
    if (std::exchange(has_begun_, true))
      await_change(*input.mutable_process_io());
    else
      *input.mutable_container_id() = container_;
    return std::to_string(call.ByteSizeLong()) + "\n"
           + call.SerializeAsString();
  }

private:
  void await_change(process_io& io) {
    constexpr int look_ms = 100;
    constexpr int looks_per_heartbeat = 300;
    io.set_type(process_io::CONTROL);
    for (int look = 0; look < looks_per_heartbeat; ++look) {
      auto terminal = own_terminal();
      if (has_terminal_ && terminal.has_window_size()
          && std::exchange(size_, terminal.SerializeAsString())
               != terminal.SerializeAsString()) {
        io.mutable_control()->set_type(process_io::Control::TTY_INFO);
        *io.mutable_control()->mutable_tty_info() = terminal;
        return;
      }
      if (pollfd input{input_, POLLIN, 0};
          !reads_ || ::poll(&input, 1, look_ms) > 0)
        return read_data(io);
    }
    io.mutable_control()->set_type(process_io::Control::HEARTBEAT);
  }

  void read_data(process_io& io) {
    io.set_type(process_io::DATA);
    io.mutable_data()->set_type(process_io::Data::STDIN);
    auto& data = *io.mutable_data()->mutable_data();
    data.resize(reads_ ? size_t{60} << 10 : 0);
    data.resize(static_cast<size_t>(std::max<ssize_t>(
      reads_ ? ::read(input_, data.data(), data.size()) : 0, 0)));
    has_ended_ = data.empty();
  }

  v1::ContainerID container_;
  bool has_terminal_;
  bool reads_;
  int input_;
  bool has_begun_ = false;
  bool has_ended_ = false;
  std::string size_;
};

status send_records(const node_address& agent, input_records records) {
  http_client_options options;
  options.next_part = std::move(records);
  auto done = call_agent(agent, {}, options, "application/recordio");
  // Not found: it has ended already.
  return done || code_of(done.error()) == errc::not_found ? status{}
                                                          : done.error();
}

/// Without its input, the command might wait for ever, so it is killed then.
void feed_session(const session_request& request, const v1::ContainerID& id,
                  const std::shared_ptr<std::promise<status>>& error) {
  auto err = send_records(
    request.agent, {id, request.has_terminal, request.sends_input,
                    request.socket ? request.socket->get() : STDIN_FILENO});
  if (!err)
    return;
  error->set_value(err);
  agent_call call;
  call.set_type(agent_call::KILL_CONTAINER);
  *call.mutable_kill_container()->mutable_container_id() = id;
  static_cast<void>(call_agent(request.agent, call.SerializeAsString()));
}

bool write_whole(int fd, std::string_view data) {
  for (pollfd room{fd, POLLOUT, 0}; !data.empty();) {
    auto written = ::write(fd, data.data(), data.size());
    if (written < 0 && errno != EINTR
        && (errno != EAGAIN || ::poll(&room, 1, -1) < 0))
      return false;
    data.remove_prefix(static_cast<size_t>(std::max<ssize_t>(written, 0)));
  }
  return true;
}

/// False if the stream is malformed, or the output closed.
bool print_records(record_reader& records, const session_request& request) {
  constexpr size_t errors_bytes = 8192;
  auto output = request.socket ? request.socket->get() : STDOUT_FILENO;
  for (process_io io;;) {
    auto next = records.next();
    if (!next || !*next)
      return static_cast<bool>(next);
    if (!io.ParseFromString(**next))
      return false;
    auto is_error = io.data().type() == process_io::Data::STDERR;
    if (is_error && request.errors != nullptr)
      request.errors->append(io.data().data(), 0,
                             errors_bytes - request.errors->size());
    else if (!write_whole(is_error ? STDERR_FILENO : output, io.data().data()))
      return false;
  }
}

result<int> await_exit(const node_address& agent, const v1::ContainerID& id) {

  agent_call call;
  call.set_type(agent_call::WAIT_CONTAINER);
  *call.mutable_wait_container()->mutable_container_id() = id;
  auto waited = call_agent(agent, call.SerializeAsString());
  call.set_type(agent_call::REMOVE_CONTAINER);
  call.set_allocated_remove_container(call.release_wait_container());
  static_cast<void>(call_agent(agent, call.SerializeAsString()));
  if (!waited && code_of(waited.error()) != errc::not_found)
    return waited.error();
  v1::agent::Response response;
  // It was killed with its task.
  if (!waited || !response.ParseFromString(*waited)
      || !response.wait_container().has_exit_status())
    return after_signal + SIGKILL;
  auto how = response.wait_container().exit_status();
  return WIFEXITED(how) ? WEXITSTATUS(how) : after_signal + WTERMSIG(how);
}

} // namespace

result<std::string> call_agent(const node_address& agent, std::string body,
                               const http_client_options& options,
                               const char* content_type,
                               const std::string& route) {
  auto response
    = http_exchange({"POST",
                     cluster_scheme() + to_string(agent) + route,
                     {{"Content-Type", content_type},
                      {"Accept", protobuf_type},
                      {"Message-Content-Type", protobuf_type}},
                     std::move(body),
                     {}},
                    with_credentials(options, ticket_for(to_string(agent))));
  if (!response)
    return fail(code_of(response.error()),
                "agent " + to_string(agent) + ": " + text_of(response.error()));
  if (response->status == 200)
    return std::move(response->body);
  if (response->status == 401 || response->status == 403)
    return fail(errc::permission_denied,
                std::string{trim_blanks(response->body)});
  return fail(response->status == 404 || response->status == 409
                ? errc::not_found
                : errc::launch_failed,
              std::string{trim_blanks(response->body)});
}

v1::TTYInfo own_terminal() {
  v1::TTYInfo info;
  if (winsize size{}; ::ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0
                      || ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0) {
    info.mutable_window_size()->set_rows(size.ws_row);
    info.mutable_window_size()->set_columns(size.ws_col);
  }
  return info;
}

raw_terminal::raw_terminal() {
  termios mode{};
  if (::tcgetattr(STDIN_FILENO, &mode) != 0)
    return;
  saved_ = mode;
  ::cfmakeraw(&mode);
  ::tcsetattr(STDIN_FILENO, TCSANOW, &mode);
}

raw_terminal::~raw_terminal() {
  if (saved_)
    ::tcsetattr(STDIN_FILENO, TCSANOW, &*saved_);
}

result<node_address> agent_http_address(cluster_client& cluster,
                                        const v1::AgentID& agent) {
  session::ToolRequest request;
  *request.mutable_get_agents()->add_only() = agent;
  request.mutable_get_agents()->set_detailed(true);
  request.mutable_get_agents()->set_with_tickets(true);
  auto answer = cluster.ask(std::move(request));
  if (!answer)
    return answer.error();
  for (const auto& found : answer->agents().agents())
    if (found.http_port() != 0 && found.has_isolation())
      return node_address{found.info().hostname(),
                          static_cast<uint16_t>(found.http_port())};
  return fail(errc::unreachable, "agent " + agent.value()
                                   + " is not attached, or has no HTTP port");
}

status send_input(const node_address& agent, const v1::ContainerID& container,
                  bool has_terminal) {
  return send_records(agent, {container, has_terminal, true});
}

result<int> run_session(const session_request& request) {
  std::random_device random;
  agent_call call;
  call.set_type(agent_call::LAUNCH_NESTED_CONTAINER_SESSION);
  auto& launch = *call.mutable_launch_nested_container_session();
  auto& id = *launch.mutable_container_id();
  id.set_value("exec-" + std::to_string(random()) + std::to_string(random()));
  id.mutable_parent()->set_value(request.parent);
  *launch.mutable_command() = request.command;
  if (request.has_terminal) {
    launch.mutable_container()->set_type(v1::ContainerInfo::MESOS);
    *launch.mutable_container()->mutable_tty_info() = own_terminal();
  }
  std::optional<raw_terminal> raw;
  auto input_error = std::make_shared<std::promise<status>>();
  record_reader records;
  auto has_begun = false;
  auto is_whole = true;
  http_client_options options;
  // Three heartbeats.
  options.timeout = std::chrono::seconds{90};
  options.on_data = [&](std::string_view bytes) {
    if (!std::exchange(has_begun, true)
        && (request.sends_input || !request.has_terminal)) {
      if (request.has_terminal)
        raw.emplace();
      // It may wait for input until this process ends.
      std::thread{feed_session, request, id, input_error}.detach();
    }
    records.add(bytes);
    return is_whole = print_records(records, request);
  };
  if (auto done = call_agent(request.agent, call.SerializeAsString(), options);
      !done)
    return done.error();
  if (!is_whole)
    return fail(errc::io_failed, "cannot write the command's output");
  auto code = await_exit(request.agent, id);
  if (auto lost = input_error->get_future();
      code && *code == after_signal + SIGKILL
      && lost.wait_for(std::chrono::seconds{0}) == std::future_status::ready)
    return fail(errc::io_failed,
                "cannot pass standard input on: " + text_of(lost.get()));
  return code;
}

} // namespace agora
