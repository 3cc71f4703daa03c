// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/services/acme_orders.hpp"

#include "runtime/base/stoppable_sleep.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agorad/child.hpp"
#include "tools/agorad/discovery/supervised_proxy.hpp"
#include "tools/agorad/services/acme_steps.hpp"

#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <fcntl.h>

namespace agora {

namespace {

constexpr std::chrono::milliseconds acme_tick{200};
constexpr std::chrono::minutes http_order_timeout{2};
/// A hook waits until its record is published.
constexpr std::chrono::minutes dns_order_timeout{10};

constexpr std::string_view order_directory_prefix = "agora-acme-";

/// A killed scheduler leaves the account key in its order's directory. One that
/// is younger than an order's deadline may be that of another scheduler.
void remove_abandoned_orders() {
  namespace fs = std::filesystem;
  auto too_old = std::chrono::system_clock::now() - dns_order_timeout
                 - std::chrono::minutes{1};
  std::error_code code;
  for (fs::directory_iterator at{fs::temp_directory_path(code), code};
       !code && at != fs::directory_iterator{}; at.increment(code)) {
    std::error_code ignored;
    if (struct stat info{};
        at->path().filename().native().starts_with(order_directory_prefix)
        && ::lstat(at->path().c_str(), &info) == 0 && S_ISDIR(info.st_mode)
        && info.st_uid == ::geteuid() && (info.st_mode & ALLPERMS) == S_IRWXU
        && std::chrono::system_clock::from_time_t(info.st_mtime) < too_old)
      fs::remove_all(at->path(), ignored);
  }
}

/// The runs of lego for one order, in a private temporary directory.
class lego_run {
public:
  lego_run(const https::Settings& settings, const https::Order& order)
    : settings_(settings) {
    *outcome_.mutable_order() = order;
    if (auto bad = start())
      outcome_.set_error(text_of(bad));
  }

  lego_run(const lego_run&) = delete;
  lego_run& operator=(const lego_run&) = delete;

  ~lego_run() {
    clean_up();
  }

  /// Blocks until it has ended, or until `stop`.
  https::Work::Result await(const std::stop_token& stop) {
    while (pid_ != 0 && sleep_unless_stopped(stop, acme_tick))
      reap();
    return outcome_;
  }

private:
  void reap() {
    if (int how = 0; ::waitpid(pid_, &how, WNOHANG) != 0) {
      pid_ = 0;
      if (auto next = next_lego_step(step_, how == 0); !next)
        read_outcome(how);
      else if (auto bad = start_step(*next))
        outcome_.set_error(text_of(bad));
    } else if (std::chrono::steady_clock::now() > deadline_) {
      outcome_.set_error("the CA or the DNS hook has not finished in time");
      clean_up();
    }
  }

  status start() {
    auto program = find_program("lego");
    if (!program)
      return program.error();
    std::error_code error;
    std::string path
      = std::filesystem::temp_directory_path(error) / order_directory_prefix;
    path += "XXXXXX";
    if (error || ::mkdtemp(path.data()) == nullptr)
      return fail(errc::io_failed, "cannot create a temporary directory");
    directory_ = path;
    program_ = *program;
    deadline_ = std::chrono::steady_clock::now()
                + (settings_.dns_hook().empty() ? http_order_timeout
                                                : dns_order_timeout);
    return start_step(lego_step::probe);
  }

  status start_step(lego_step step) {
    step_ = step;
    for (const auto& [name, text] : lego_files(step, settings_))
      if (auto bad = write_private_file(directory_ / name, text))
        return bad;
    // An earlier step's last line must not pass for this one's error.
    std::error_code ignored;
    std::filesystem::remove(directory_ / "log", ignored);
    const unique_fd input{
      ::open((directory_ / "input").c_str(), O_RDONLY | O_CLOEXEC)};
    auto pid = spawn_child({.program = "/usr/bin/env",
                            .arguments = lego_command(step, settings_, program_,
                                                      outcome_.order().host()),
                            .log_file = directory_ / "log",
                            .input = input.get(),
                            .directory = directory_});
    if (!pid)
      return pid.error();
    pid_ = *pid;
    return {};
  }

  void read_outcome(int how) {
    auto key = read_private_file(directory_ / "certificates/new.key");
    auto chain = read_private_file(directory_ / "certificates/new.crt");
    if (how == 0 && key && chain)
      return outcome_.set_pem(*key + *chain);
    // Tenants read the error, and earlier lines have the hook's output.
    auto line = WIFEXITED(how) ? lego_error(last_line(directory_ / "log")) : "";
    outcome_.set_error(line.empty() ? "lego " + describe_end(how) : line);
  }

  void clean_up() {
    if (pid_ > 0) {
      // Its process group includes the hook.
      ::kill(-pid_, SIGKILL);
      ::waitpid(std::exchange(pid_, 0), nullptr, 0);
    }
    if (std::error_code ignored; !directory_.empty())
      std::filesystem::remove_all(std::exchange(directory_, {}), ignored);
  }

  https::Settings settings_;
  std::string program_;
  lego_step step_ = lego_step::probe;
  https::Work::Result outcome_;
  std::filesystem::path directory_;
  pid_t pid_ = 0;
  std::chrono::steady_clock::time_point deadline_;
};

} // namespace

https::order_options lego_orders(masters_actor masters) {
  return {std::move(masters),
          [](const https::Settings& settings, const https::Order& order,
             const std::stop_token& stop) {
            return lego_run{settings, order}.await(stop);
          },
          [] {
            return find_program("lego")
                     ? ""
                     : "lego is not installed where the root's schedulers run";
          },
          remove_abandoned_orders};
}

} // namespace agora
