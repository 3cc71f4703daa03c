// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/services/acme_orders.hpp"

#include "actors/security/https_poll.hpp"
#include "runtime/base/logfmt.hpp"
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
#include <list>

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
    logfmt::info("app certificate ordered host={} attempt={}", order.host(),
                 order.attempts());
    if (auto bad = start())
      outcome_.set_error(text_of(bad));
  }

  lego_run(const lego_run&) = delete;
  lego_run& operator=(const lego_run&) = delete;

  ~lego_run() {
    clean_up();
  }

  bool is_for(const https::Order& order) const {
    return order.host() == outcome_.order().host()
           && order.started_ns() == outcome_.order().started_ns();
  }

  /// Null while it runs.
  const https::Work::Result* outcome() const {
    return pid_ == 0 ? &outcome_ : nullptr;
  }

  /// @returns whether it has ended since the last call.
  bool reap() {
    if (pid_ == 0)
      return false;
    if (int how = 0; ::waitpid(pid_, &how, WNOHANG) != 0) {
      pid_ = 0;
      if (auto next = next_lego_step(step_, how == 0); !next)
        read_outcome(how);
      else if (auto bad = start_step(*next))
        outcome_.set_error(text_of(bad));
      else
        return false;
    } else if (std::chrono::steady_clock::now() > deadline_) {
      outcome_.set_error("the CA or the DNS hook has not finished in time");
    } else {
      return false;
    }
    clean_up();
    if (outcome_.has_pem())
      logfmt::info("app certificate issued host={}", outcome_.order().host());
    else
      logfmt::warn("app certificate not issued host={} reason=\"{}\"",
                   outcome_.order().host(), outcome_.error());
    return true;
  }

private:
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

https::Request make_work(const std::string& process,
                         const std::list<lego_run>& runs) {
  https::Request request;
  auto& work = *request.mutable_work();
  work.set_process(process);
  if (!find_program("lego"))
    work.set_problem("lego is not installed where the root's schedulers run");
  for (const auto& run : runs)
    if (const auto* outcome = run.outcome())
      *work.add_results() = *outcome;
  return request;
}

void follow_orders(const https::Response& response, std::list<lego_run>& runs) {
  std::list<lego_run> listed;
  for (const auto& order : response.orders()) {
    auto found = std::ranges::find_if(runs, [&](const lego_run& run) {
      return run.is_for(order);
    });
    if (found == runs.end())
      listed.emplace_back(response.settings(), order);
    else
      listed.splice(listed.end(), runs, found);
  }
  runs.swap(listed);
}

} // namespace

void run_acme_orders(const std::stop_token& stop,
                     const std::shared_ptr<master_link>& masters) {
  auto slot = std::make_shared<https::link_slot>();
  slot->set(masters);
  https::leader_poll leader{slot};
  std::list<lego_run> runs;
  auto sweep_at = std::chrono::steady_clock::now();
  do {
    if (auto now = std::chrono::steady_clock::now(); now >= sweep_at) {
      sweep_at = now + http_order_timeout;
      remove_abandoned_orders();
    }
    for (auto& run : runs)
      if (run.reap())
        leader.hurry();
    auto response = leader.step([&] {
      return make_work(leader.name(), runs);
    });
    if (response)
      follow_orders(*response, runs);
  } while (sleep_unless_stopped(
    stop, runs.empty() ? std::chrono::ceil<std::chrono::milliseconds>(
            leader.next_step() - std::chrono::steady_clock::now())
                       : acme_tick));
}

} // namespace agora
