// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/container/container_files.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/process/files/file_commands.hpp"
#include "tools/agora/output/human.hpp"

#include <sys/socket.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <thread>

namespace agora {

namespace {

std::atomic<int> copy_socket = -1;

void interrupt_copy(int signal) {
  ::shutdown(copy_socket, SHUT_RDWR);
  std::signal(signal, SIG_DFL);
}

std::string copied_amount(uint64_t bytes) {
  return bytes < (1U << 20) ? std::to_string(bytes) + " bytes"
                            : human_mib(static_cast<double>(bytes >> 20));
}

} // namespace

result<container_files> container_files::of(const tool_settings& settings,
                                            cluster_client& cluster,
                                            const session::TaskSummary& task) {
  auto agent = agent_http_address(cluster, task.agent_id());
  auto id = agent ? running_container(settings, task) : agent.error();
  if (!id)
    return id.error();
  return container_files{*agent, *id};
}

status
container_files::run(const std::vector<std::string>& words,
                     const std::function<files::failure(int)>& talk) const {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail(errc::io_failed, files::cannot("create", "a socket"));
  const unique_fd own{copy_socket = ends[0]};
  std::string errors;
  session_request request{agent,
                          container,
                          {},
                          true,
                          false,
                          std::make_shared<unique_fd>(ends[1]),
                          program.empty() ? &errors : nullptr};
  request.command.set_shell(false);
  request.command.set_value(program.empty() ? files::command_program : program);
  request.command.add_arguments(program.empty() ? "agora-shim" : program);
  if (program.empty())
    request.command.add_arguments(files::command_flag);
  request.command.mutable_arguments()->Add(words.begin(), words.end());
  if (!user.empty())
    request.command.set_user(user);
  auto on_pipe = std::signal(SIGPIPE, SIG_IGN);
  auto on_interrupt = std::signal(SIGINT, interrupt_copy);
  files::failure failed;
  std::atomic<bool> has_failed = false;
  std::thread talker{[&] {
    has_failed = !(failed = talk(own.get())).empty();
    ::shutdown(own.get(), SHUT_RDWR);
  }};
  auto code = run_session(request);
  // The side that fails first knows why; the other is only cut off.
  const bool has_failed_first = has_failed;
  ::shutdown(ends[1], SHUT_RDWR);
  talker.join();
  std::signal(SIGINT, on_interrupt);
  std::signal(SIGPIPE, on_pipe);
  if (!has_failed_first && !code)
    return code.error();
  if (!has_failed_first && *code != 0)
    failed = errors.empty()
               ? "the copy ended with status " + std::to_string(*code)
               : std::string{trim_blanks(errors)};
  return failed.empty() ? status{} : fail(errc::io_failed, printable(failed));
}

copy_progress::copy_progress(std::string what, uint64_t total)
  : what_(std::move(what)),
    total_(total),
    is_terminal_(::isatty(STDERR_FILENO) != 0) {
  // nop
}

copy_progress::~copy_progress() {
  if (is_terminal_)
    std::fputs("\r\x1b[K", stderr);
}

std::string copy_progress::amount() const {
  return copied_amount(done_);
}

files::tree_stream copy_progress::stream_on(int socket) {
  files::tree_stream stream{socket};
  stream.on_bytes = [this](uint64_t bytes) {
    done_ += bytes;
    auto now = std::chrono::steady_clock::now();
    if (now - shown_at_
        < std::chrono::milliseconds{is_terminal_ ? 200 : 10'000})
      return;
    shown_at_ = now;
    auto line = printable(what_) + ": " + amount()
                + (total_ > 0 ? " of " + copied_amount(total_) : "");
    std::fprintf(stderr, is_terminal_ ? "\r%s\x1b[K" : "%s\n", line.c_str());
  };
  return stream;
}

} // namespace agora
