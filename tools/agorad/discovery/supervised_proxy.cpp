// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/discovery/supervised_proxy.hpp"

#include "runtime/base/await_condition.hpp"
#include "runtime/base/await_readable.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/replace_file.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/process/process_identity.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/workers/job_lane.hpp"
#include "tools/agorad/child.hpp"
#include "tools/agorad/restart_policy.hpp"

#include <sys/syscall.h>
#include <sys/wait.h>

#include <csignal>
#include <fstream>

namespace agora {

namespace {

namespace fs = std::filesystem;
using std::chrono::steady_clock;

constexpr std::chrono::seconds proxy_stop_timeout{10};
constexpr std::chrono::seconds proxy_run_timeout{30};
/// A longer log is emptied. HAProxy writes a line for each changed server.
constexpr uintmax_t proxy_log_bytes = uintmax_t{16} << 20;

class supervised_proxy final : public discovery::proxy_process {
public:
  supervised_proxy(fs::path program, fs::path directory, int stop_signal)
    : program_(std::move(program)),
      directory_(std::move(directory)),
      stop_signal_(stop_signal) {
    if (auto boot = read_boot_id())
      boot_id_ = *boot;
    std::ifstream{directory_ / "process"} >> daemon_.pid >> daemon_.start_ticks
      >> daemon_.boot_id;
    if (is_running())
      logfmt::info("proxy adopted program={} pid={}", name(), daemon_.pid);
  }

  void on_exit(const std::function<void()>& wake) override {
    wake_ = wake;
    watch_daemon();
  }

  void hang_up() override {
    if (is_running())
      ::kill(daemon_.pid, SIGHUP);
  }

  void stop() override {
    if (!is_running())
      return;
    // A daemon ignores the signal while it starts or reloads.
    constexpr std::chrono::milliseconds repeat{200};
    for (auto left = proxy_stop_timeout / repeat; left > 0; --left) {
      ::kill(daemon_.pid, stop_signal_);
      if (await_condition(repeat, [this] {
            return !is_alive(daemon_, boot_id_);
          }))
        break;
    }
    kill_remains();
  }

  bool is_running() override {
    if (daemon_.pid <= 0)
      return false;
    std::error_code error;
    if (fs::file_size(log(), error) > proxy_log_bytes && !error)
      fs::resize_file(log(), 0, error);
    if (is_alive(daemon_, boot_id_))
      return true;
    kill_remains();
    last_log_line_ = printable(last_line(log()));
    logfmt::warn("proxy exited program={} log={}", name(), log());
    // It is restarted without limit, because it may only lack a port.
    auto now = steady_clock::now();
    auto pause = policy_.died(now).value_or(restart_policy::backoff_last);
    start_at_ = pause == restart_policy::backoff_first ? now : now + pause;
    return false;
  }

  status start(const std::vector<std::string>& arguments, int output) override {
    if (steady_clock::now() < start_at_)
      return fail(errc::launch_failed,
                  name() + " has exited: " + last_log_line_);
    auto pid = spawn(arguments, log(), output);
    auto started = pid ? identify_process(*pid, boot_id_) : pid.error();
    if (!started)
      return started.error();
    daemon_ = *started;
    watch_daemon();
    policy_.started(steady_clock::now());
    logfmt::info("proxy started program={} pid={}", name(), *pid);
    return replace_file(
      directory_ / "process",
      fmt::format("{} {} {}\n", *pid, daemon_.start_ticks, boot_id_));
  }

  result<outcome> run(const std::vector<std::string>& arguments) override {
    auto output = (directory_ / "check.log").string();
    std::error_code ignored;
    fs::remove(output, ignored);
    auto pid = spawn(arguments, output);
    if (!pid)
      return pid.error();
    int how = 0;
    if (!await_condition(proxy_run_timeout, [&] {
          return ::waitpid(*pid, &how, WNOHANG) != 0;
        })) {
      ::kill(*pid, SIGKILL);
      ::waitpid(*pid, nullptr, 0);
      return fail(errc::timeout, name() + ": the check has timed out");
    }
    if (!WIFEXITED(how))
      return fail(errc::launch_failed, name() + " " + describe_end(how));
    auto text = read_text_file(output, proxy_log_bytes);
    return outcome{WEXITSTATUS(how), text ? *text : ""};
  }

private:
  /// If this fails, the output's next sync notices the exit.
  void watch_daemon() {
    if (!wake_ || daemon_.pid <= 0)
      return;
    auto process = std::make_shared<unique_fd>(
      static_cast<int>(::syscall(SYS_pidfd_open, daemon_.pid, 0)));
    watcher_.cancel();
    watcher_.post([process, wake = wake_, stop = watcher_.stop_token()] {
      if (await_readable(process->get(), stop))
        wake();
    });
  }

  std::string name() const {
    return program_.filename().string();
  }

  std::string log() const {
    return (directory_ / "proxy.log").string();
  }

  result<pid_t> spawn(const std::vector<std::string>& arguments,
                      const std::string& log_file, int output = -1) const {
    return spawn_child({program_.string(), arguments, log_file, -1, output,
                        directory_.string()});
  }

  /// Kills the daemon's process group: workers outlive their master, and keep
  /// its ports. A group's number may have been reused, so only processes that
  /// work in this directory count.
  void kill_remains() {
    await_condition(std::chrono::seconds{2}, [this] {
      auto has_found = false;
      std::error_code error;
      for (fs::directory_iterator at{"/proc", error}, end; !error && at != end;
           at.increment(error)) {
        auto pid = std::atoi(at->path().filename().c_str());
        std::error_code ignored;
        if (pid > 0 && ::getpgid(pid) == daemon_.pid
            && fs::equivalent(at->path() / "cwd", directory_, ignored))
          has_found = ::kill(pid, SIGKILL) == 0;
      }
      return !has_found;
    });
    ::waitpid(std::exchange(daemon_, {}).pid, nullptr, WNOHANG);
  }

  fs::path program_;
  fs::path directory_;
  int stop_signal_;
  std::string boot_id_;
  process_identity daemon_;
  restart_policy policy_;
  steady_clock::time_point start_at_;
  std::string last_log_line_;
  std::function<void()> wake_;
  job_lane watcher_{"proxy watch", {.grace = {}}};
};

} // namespace

result<fs::path> find_program(const std::string& name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment.
  const auto* search_path = std::getenv("PATH");
  auto directories
    = split_words(search_path != nullptr ? search_path : "", ":");
  directories.emplace_back("/usr/sbin");
  if (name.find('/') != std::string::npos)
    directories = {"."};
  for (const auto& directory : directories) {
    std::error_code error;
    auto path = fs::canonical(fs::path{directory} / name, error);
    if (!error && fs::is_regular_file(path, error)
        && ::access(path.c_str(), X_OK) == 0)
      return path;
  }
  return fail(errc::invalid_config, "cannot find the program " + name
                                      + "; install it, or name its path");
}

std::unique_ptr<discovery::proxy_process>
make_supervised_proxy(fs::path program, fs::path directory, int stop_signal) {
  return std::make_unique<supervised_proxy>(std::move(program),
                                            std::move(directory), stop_signal);
}

} // namespace agora
