// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/task_watch.hpp"

#include "runtime/process/shim/shim_protocol.hpp"
#include "tools/agora-shim/container_init.hpp"
#include "tools/agora-shim/descendants.hpp"
#include "tools/agora-shim/stop_tracer.hpp"

#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <unistd.h>

namespace agora::shim {
namespace {

/// How often children are looked for again while some are dying, and a full log
/// is looked at. Each death wakes the shim as well.
constexpr int retry_ms = 10;

/// After the task's end. A process outside of it may still write to its pipe.
constexpr int last_copies = 256;

/// For an interrupted copy to remove what it has received.
constexpr unsigned clean_up_seconds = 10;

/// As waitpid. It adds what the child and its reaped descendants have used.
pid_t reap_and_count(pid_t child, int options, use_reading& used) {
  rusage counted{};
  auto pid = wait4(child, nullptr, options, &counted);
  for (const auto& time : {counted.ru_utime, counted.ru_stime})
    used.cpu_us += static_cast<uint64_t>(time.tv_sec * 1'000'000 + time.tv_usec);
  used.process_peak_bytes = std::max(
    used.process_peak_bytes, static_cast<uint64_t>(counted.ru_maxrss) << 10);
  return pid;
}

/// Reaps all children that have ended by now. Returns true once the task is
/// among them, with `end` set; its group is killed then, unless `in_grace`.
template <class Handler>
bool reap_until_task(pid_t task, bool in_grace, task_end& end, Handler on_trap) {
  for (;;) {
    siginfo_t info;
    info.si_pid = 0;
    if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0
        || info.si_pid == 0)
      return false;
    auto found = info.si_pid == task;
    if (found && info.si_code == CLD_TRAPPED) {
      on_trap();
      return false;
    }
    if (found) {
      end.code = info.si_code;
      end.status = info.si_status;
      // While the task is a zombie, its group's number is not given to
      // others. A group is killed as a whole: no fork slips through.
      if (!in_grace)
        kill(-task, SIGKILL);
    }
    reap_and_count(info.si_pid, 0, end.used);
    if (found)
      return true;
  }
}

/// Reaps the children that have ended. Returns false if none is left.
bool reap_others(use_reading& used) {
  pid_t pid = 0;
  while ((pid = reap_and_count(-1, WNOHANG, used)) > 0) {
  }
  return pid == 0;
}

class task_watch {
public:
  task_watch(pid_t task, pid_t init, int alarm, task_streams& streams,
             stop_request stop)
    : task_(task), init_(init), alarm_(alarm), streams_(streams), stop_(stop) {
    sigset_t awaited;
    sigemptyset(&awaited);
    for (auto signal : {SIGALRM, SIGCHLD, terminate_signal, kill_signal})
      sigaddset(&awaited, signal);
    signals_.reset(signalfd(-1, &awaited, SFD_CLOEXEC | SFD_NONBLOCK));
  }

  task_end run(bool is_step) {
    task_end end;
    while (task_ != 0 && !reap_until_task(task_, in_grace_, end, [this] {
      take_trap();
    })) {
      // The end of process 1 kills all others, so they get their time first. A
      // second look finds the children of one that has just exited.
      if (fatal_signal_ != 0 && !has_live_child(task_) && !has_live_child(task_))
        kill(task_, SIGKILL);
      wait_for_change(fatal_signal_ != 0);
    }
    if (fatal_signal_ != 0 && end.code == CLD_KILLED)
      end.status = fatal_signal_;
    task_ = 0;
    end.stopped_by = stopped_by_;
    if (is_step && end.has_succeeded())
      return end;
    // What the first process has left behind has had no signal yet.
    if (in_grace_ && stop_.signal != 0 && !stop_.is_for_group)
      terminate_descendants(0);
    if (in_grace_ && init_ != 0)
      kill(init_, release_signal);
    while (reap_others(end.used)) {
      if (!in_grace_)
        kill_children();
      wait_for_change(!in_grace_);
    }
    streams_.stop_waiting();
    for (int copies = 0; copies < last_copies; ++copies) {
      while (streams_.has_unsent_output() && !is_killed_)
        wait_for_change(false);
      if (!streams_.copy())
        break;
    }
    end.stopped_by = stopped_by_;
    return end;
  }

private:
  void take_trap() {
    fatal_signal_ = take_fatal_signal(task_, stop_.signal);
    if (fatal_signal_ != 0 && stop_.is_for_group && stop_.signal != SIGTERM)
      kill(-task_, stop_.signal);
    else if (fatal_signal_ != 0)
      terminate_descendants(0);
  }

  void ask_to_exit() const {
    if (stop_.signal == 0)
      return terminate_descendants(task_);
    if (stop_.is_process_one)
      trace_signals(task_);
    // To a server's workers, the same signal may mean something else.
    kill(stop_.is_for_group && !stop_.is_process_one ? -task_ : task_,
         stop_.signal);
    kill(-task_, SIGCONT);
  }

  void wait_for_change(bool hurries) {
    interests_
      = {{signals_.get(), POLLIN, 0}, {is_killed_ ? -1 : alarm_, POLLIN, 0}};
    hurries = streams_.add_interests(interests_) || hurries || !signals_;
    poll(interests_.data(), interests_.size(), hurries ? retry_ms : -1);
    streams_.copy();
    signalfd_siginfo info{};
    auto has_signal = interests_[0].revents != 0
                      && read(signals_.get(), &info, sizeof(info)) > 0;
    auto signal = has_signal ? static_cast<int>(info.ssi_signo) : 0;
    if (signal == kill_signal || signal == terminate_signal)
      stopped_by_ = static_cast<pid_t>(info.ssi_pid);
    auto must_end = streams_.notice_abandonment() || signal == kill_signal;
    if (must_end && stop_.cleans_up) {
      streams_.end_input();
      alarm(clean_up_seconds);
    } else if (must_end || (signal == SIGALRM && stop_.cleans_up)
               || interests_[1].revents != 0) {
      in_grace_ = false;
      is_killed_ = true;
      kill_descendants(task_);
      kill_children();
    } else if (signal == terminate_signal && task_ != 0) {
      in_grace_ = !is_killed_;
      ask_to_exit();
    }
  }

  pid_t task_;
  pid_t init_;
  int alarm_;
  task_streams& streams_;
  stop_request stop_;
  unique_fd signals_;
  std::vector<pollfd> interests_;
  bool in_grace_ = false;
  bool is_killed_ = false;
  pid_t stopped_by_ = 0;
  /// What would have ended the task, if it were not process 1.
  int fatal_signal_ = 0;
};

} // namespace

task_end watch_task(pid_t task, pid_t init, int alarm, task_streams& streams,
                    stop_request stop) {
  return task_watch{task, init, alarm, streams, stop}.run(false);
}

task_end watch_step(pid_t step, pid_t init, int alarm, task_streams& streams,
                    stop_request stop) {
  return task_watch{step, init, alarm, streams, stop}.run(true);
}

} // namespace agora::shim
