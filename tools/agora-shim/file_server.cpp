// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/file_server.hpp"

#include "runtime/process/files/file_commands.hpp"
#include "runtime/process/files/staged_tree.hpp"
#include "runtime/process/files/upload_mark.hpp"
#include "tools/agora-shim/launch_plan.hpp"

#include <csignal>
#include <fcntl.h>
#include <poll.h>

namespace agora::shim {

namespace {

using files::failure;

failure print_to(int fd, const std::string& text) {
  return write(fd, text.data(), text.size()) == std::ssize(text)
           ? ""
           : files::cannot("write", "its output");
}

failure receive_copy(const std::string& path) {
  files::staged_tree copy{{}};
  auto failed = copy.receive(files::tree_stream{STDIN_FILENO}, path);
  return failed.empty() ? copy.commit() : failed;
}

failure print_state(const std::string& volume, bool is_file) {
  auto failed = files::staged_tree{{true, true, is_file}}.recover(volume);
  if (!failed.empty())
    return failed;
  return print_to(STDOUT_FILENO,
                  (files::is_unwritten(volume) ? "unwritten " : "written ")
                    + files::upload_mark::of(volume).text());
}

failure list_volume(const std::string& volume) {
  const files::tree_stream out{STDOUT_FILENO};
  auto failed = files::walk_tree(AT_FDCWD, volume, [&](const auto& entry) {
    return out.write(entry).empty() ? files::walk::proceed : files::walk::stop;
  });
  return failed.empty() ? out.write_end() : failed;
}

failure receive_upload(const std::string& volume, bool mirrors, bool is_file,
                       files::upload_mark mark) {
  files::staged_tree upload{{true, mirrors, is_file}};
  auto failed = upload.receive(files::tree_stream{STDIN_FILENO}, volume);
  auto last = files::upload_mark::of(volume);
  mark.unwritten_ns = mirrors ? mark.sent_ns : last.unwritten_ns;
  // A fresh clone of the same files must restart no service.
  mark.changed_ns
    = failed.empty() && upload.has_news() ? mark.sent_ns : last.changed_ns;
  if (failed.empty() && mirrors && !files::is_unwritten(volume))
    return "a service has written to it meanwhile, so it was left as it is";
  if (failed.empty())
    failed = upload.commit();
  if (failed.empty())
    mark.store(volume);
  return failed;
}

failure report_image_volumes() {
  const auto* path = find_option("AGORA_JOB_OUTPUT");
  const auto* list = find_option(files::image_volumes_variable);
  if (path == nullptr || list == nullptr)
    return "this needs a job with dockerRules and outputs";
  const unique_fd output{open(path, O_WRONLY | O_CREAT | O_APPEND, 0644)};
  return print_to(output.get(), std::string{"VOLUMES="} + list + "\n");
}

/// A client that was killed must not keep its volume in use.
failure wait_for_commands() {
  constexpr int idle_seconds_limit = 120;
  // As process 1, it inherits the children of a killed command. Their zombies
  // would count as commands for ever, so the kernel must reap them.
  std::signal(SIGCHLD, SIG_IGN);
  const auto own = std::to_string(getpid());
  const unique_fd processes{open("/proc", O_DIRECTORY)};
  for (int idle = 0; idle < idle_seconds_limit; ++idle) {
    poll(nullptr, 0, 1000);
    files::for_each_name(processes.get(), {}, [&](const std::string& name) {
      idle = name[0] <= '9' && name != "1" && name != own ? 0 : idle;
      return failure{};
    });
  }
  return {};
}

failure run_file_command(const std::vector<std::string>& words) {
  auto is = [&](std::string_view verb, size_t arguments) {
    return words.size() == arguments + 1 && words[0] == verb;
  };
  if (is("send", 1))
    return files::tree_stream{STDOUT_FILENO}.write_tree(words[1]);
  if (is("receive", 2))
    return receive_copy(files::place_of_copy(words[1], words[2]));
  if (is("state", 2))
    return print_state(words[1], words[2] == "file");
  if (is("list", 1))
    return list_volume(words[1]);
  if (is("mirror", 3) || is("sync", 3))
    return receive_upload(words[1], is("mirror", 3), words[2] == "file",
                          files::upload_mark::parse(words[3]));
  if (is("volumes", 0))
    return report_image_volumes();
  return is("wait", 0) ? wait_for_commands() : "the agent must be upgraded";
}

} // namespace

int serve_files(const std::vector<std::string>& words) {
  auto failed = run_file_command(words);
  if (!failed.empty())
    print_to(STDERR_FILENO, failed + "\n");
  return failed.empty() ? 0 : 1;
}

} // namespace agora::shim
