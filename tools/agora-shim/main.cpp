// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// agora-shim: the first process of each task. It starts the task, outlives the
// agent, and writes down how the task ended; when it is killed, the task ends
// with it. Started by the launcher only, as runtime/process/shim/shim_protocol.hpp
// describes.

#include "runtime/process/files/file_commands.hpp"
#include "runtime/process/proc_stat.hpp"
#include "runtime/process/shim/descriptor_message.hpp"
#include "runtime/process/shim/shim_protocol.hpp"
#include "tools/agora-shim/container_cgroups.hpp"
#include "tools/agora-shim/container_hooks.hpp"
#include "tools/agora-shim/container_init.hpp"
#include "tools/agora-shim/file_server.hpp"
#include "tools/agora-shim/init_steps.hpp"
#include "tools/agora-shim/port_holder.hpp"
#include "tools/agora-shim/sandbox_directory.hpp"
#include "tools/agora-shim/shim_reuse.hpp"
#include "tools/agora-shim/task_start.hpp"
#include "tools/agora-shim/task_watch.hpp"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <unistd.h>

namespace agora::shim {
namespace {

/// Where lines go. A launcher that is gone is no reason to stop.
class record {
public:
  /// Creates the file with its first line. Returns false, with errno, if that
  /// fails: above all if it exists.
  bool create(const char* path, const record_text& first) {
    file_.reset(open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
    ticks_begin_ = first.view().rfind(' ') + 1;
    ticks_end_ = first.view().size() - 1;
    return file_ && add(first);
  }

  /// Writes `line` to the file, if there is one.
  bool add(const record_text& line) {
    auto text = line.view();
    unsent_.add(text);
    return !file_
           || write(file_.get(), text.data(), text.size())
                == static_cast<ssize_t>(text.size());
  }

  void add_for_launcher(std::string_view line) {
    unsent_.add(line);
  }

  /// Makes the file name a shim that no longer exists.
  bool disown() {
    const std::string zeros(ticks_end_ - ticks_begin_, '0');
    return pwrite(file_.get(), zeros.data(), zeros.size(),
                  static_cast<off_t>(ticks_begin_))
           == std::ssize(zeros);
  }

  /// Sends what was added: each time wakes the launcher.
  void send() {
    auto text = unsent_.view();
    [[maybe_unused]] auto sent = write(report_fd, text.data(), text.size());
    unsent_ = {};
  }

private:
  unique_fd file_;
  /// Where the file has the shim's start time.
  size_t ticks_begin_ = 0;
  size_t ticks_end_ = 0;
  record_text unsent_;
};

uint64_t start_ticks_of(pid_t pid) {
  record_text path;
  path.add("/proc/").add(static_cast<uint64_t>(pid)).add("/stat").add({"", 1});
  process_stat found;
  return load_process_stat(path.view().data(), found) ? found.start_ticks : 0;
}

int give_up(record& to, const start_failure& failure) {
  std::string detail = failure.detail.data();
  std::ranges::replace(detail, '\n', ' ');
  record_text line;
  line.add("failed ")
    .add(step_names[static_cast<size_t>(failure.step)])
    .add(" ")
    .add(static_cast<uint64_t>(failure.error_number))
    .add(detail.empty() ? "" : " ")
    .add(detail)
    .add("\n");
  to.add(line);
  to.send();
  return 1;
}

record_text describe_end(const task_end& end) {
  record_text line;
  auto number = static_cast<uint64_t>(end.status);
  if (end.code == CLD_EXITED)
    return line.add("exited ").add(number).add("\n");
  return line.add("signaled ")
    .add(number)
    .add(end.code == CLD_DUMPED ? " 1\n" : " 0\n");
}

record_text describe_use(const use_reading& used, const cgroup_memory& memory) {
  record_text line;
  line.add("used");
  for (auto number : {used.cpu_us, used.process_peak_bytes, memory.held,
                      memory.cache, memory.peak})
    line.add(" ").add(number);
  return line.add("\n");
}

bool begin_record(record& to, const spec_view& spec) {
  static const auto self = getpid();
  static const auto start_ticks = start_ticks_of(self);
  record_text first;
  first.add(record_magic)
    .add(" ")
    .add(uint64_t{version})
    .add(" ")
    .add(std::string_view{spec.boot_id}.substr(0, 100))
    .add(" ")
    .add(static_cast<uint64_t>(self))
    .add(" ")
    .add(start_ticks)
    .add("\n");
  return to.create(spec.record_path, first);
}

/// Starts the task, and returns when nothing of it runs any more.
task_end run_task(launch_plan& plan, container_cgroups& cgroups, record& to,
                  start_failure& failure) {
  pid_t init = 0;
  auto has_sandbox = find_option(makes_sandbox_variable) == nullptr
                     || make_sandbox(plan.spec, failure);
  if (has_sandbox && !plan.is_nested()
      && cgroups.create(plan.isolation, failure)
      && plan.isolation.namespaces != 0)
    init = start_init(plan, failure);
  task_streams streams{plan};
  auto is_ready = failure.step == start_step::none && streams.open(failure)
                  && run_init_steps(plan, cgroups, streams, failure);
  auto task = is_ready ? start_task(plan, streams, failure) : 0;
  // The end of its output pipes would wake the shim just before SIGCHLD does.
  if (!plan.is_plain || !plan.isolation.input.empty())
    streams.task_ends = {};
  if (task != 0 && !run_hooks(plan, hook_spec::stage::poststart, failure))
    task = 0;
  if (task != 0) {
    record_text second;
    second.add("task ")
      .add(static_cast<uint64_t>(task))
      .add(" ")
      .add(start_ticks_of(task))
      .add("\n");
    to.add(second);
    to.send();
  }
  // A file system is not held for as long as the task runs.
  [[maybe_unused]] auto moved = chdir("/");
  auto end = watch_task(task, init, cgroups.memory_alarm(), streams,
                        stop_request_of(plan));
  if (task != 0 && find_option(reports_output_variable) != nullptr)
    to.add_for_launcher(streams.describe_sizes().view());
  if (task != 0 && find_option(reports_use_variable) != nullptr)
    to.add_for_launcher(describe_use(end.used, cgroups.read_memory()).view());
  return end;
}

/// Runs one task and records its end. Returns the shim's exit status, or
/// nothing if the shim is idle now.
std::optional<int> serve(launch_plan& plan, char** arguments, shim_reuse& reuse,
                         start_failure& failure) {
  record record;
  plan.is_plain = reuse.is_enabled();
  if (!begin_record(record, plan.spec))
    return give_up(record, {start_step::create_record, errno});
  container_cgroups cgroups;
  auto end = run_task(plan, cgroups, record, failure);
  if (arguments[1] != nullptr)
    hold_ports(arguments + 2, plan.spec.record_path, end.stopped_by);
  auto out_of_memory = cgroups.was_out_of_memory();
  auto evicted = is_borrower(plan.isolation) && has_oom_kills(plan.isolation);
  cgroups.destroy();
  // As in OCI, the task's result stands whatever these do.
  if (start_failure ignored; plan.init_pid != 0)
    run_hooks(plan, hook_spec::stage::poststop, ignored);
  if (failure.step != start_step::none)
    return give_up(record, failure);
  if (out_of_memory)
    record.add(record_text{}.add("out-of-memory\n"));
  else if (evicted)
    record.add(record_text{}.add("evicted\n"));
  auto kept = record.add(describe_end(end));
  auto stays = kept && end.stopped_by == 0 && reuse.become_idle(plan)
               && record.disown();
  if (stays)
    record.add_for_launcher("idle\n");
  record.send();
  return stays ? std::nullopt : std::optional{kept ? 0 : 1};
}

int run(char** arguments) {
  // Signals are awaited, never handled; so SIGHUP and SIGPIPE do nothing.
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, nullptr);
  umask(022);
  auto* shared = mmap(nullptr, sizeof(start_failure), PROT_READ | PROT_WRITE,
                      MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  record record;
  launch_plan plan;
  if (shared == MAP_FAILED || !read_launch_plan(spec_fd, plan))
    return give_up(record, {start_step::read_specification});
  auto& failure = *new (shared) start_failure;
  if (plan.is_nested()
      && (!inherit_from_parent(plan)
          || (!plan.isolation.overlay.empty()
              && !run_from_sealed_copy(arguments))))
    failure.set(start_step::join_container);
  if (!plan.isolation.overlay.empty() && plan.serves_files()
      && !run_from_sealed_copy(arguments))
    failure.set(start_step::create_process);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  shim_reuse reuse{arguments[1]};
  do {
    if (auto status = serve(plan, arguments, reuse, failure))
      return *status;
  } while (reuse.await_task(plan));
  return 0;
}

} // namespace
} // namespace agora::shim

int main(int count, char** arguments) {
  // As the remote shell of rsync, it hands its streams to the agent.
  using message = agora::shim::descriptor_message;
  if (count > 1 && std::strcmp(arguments[1], "--pass-streams") == 0)
    _exit(message::send(3, 1) && message::send(3, 0) ? 0 : 1);
  if (count > 1 && std::strcmp(arguments[1], agora::files::command_flag) == 0)
    _exit(agora::shim::serve_files({arguments + 2, arguments + count}));
  _exit(agora::shim::run(arguments));
}
