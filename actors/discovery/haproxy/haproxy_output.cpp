// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/haproxy/haproxy_output.hpp"

#include "actors/discovery/haproxy/config_file.hpp"
#include "actors/discovery/haproxy/master_socket.hpp"
#include "runtime/base/await_condition.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>

namespace agora::discovery {

namespace {

constexpr std::chrono::seconds load_timeout{30};
/// For taken ports, new certificates and failed reloads. The file's servers,
/// which only a restart of HAProxy reads, are this old at most.
constexpr std::chrono::seconds recheck_interval{2};

bool have_same_routes(const pool_ptr& one, const pool_ptr& other) {
  static const pool none;
  return std::ranges::equal(
    (one ? *one : none).backends, (other ? *other : none).backends,
    [](const auto& left, const auto& right) {
      return left.first == right.first
             && left.second.routing == right.second.routing;
    });
}

/// Its servers cannot be changed any more, and each of its idle clients may
/// still send one request.
struct old_worker {
  steady_time since;
  /// The servers that may get such a request; unset if they are not known.
  std::optional<std::set<std::string>> usable = {};
};

std::set<std::string> enabled_servers(const worker_contents& worker) {
  std::set<std::string> names;
  for (const auto& entry : worker.backends)
    for (const auto& [name, one] : entry.second)
      if (one.is_enabled)
        names.insert(name);
  return names;
}

class haproxy_output final : public output {
public:
  haproxy_output(haproxy_options options,
                 std::unique_ptr<proxy_process> program)
    : options_(std::move(options)),
      program_(std::move(program)),
      file_(options_.layout, options_.config_file, *program_),
      socket_(options_.socket) {
    // nop
  }

  std::string kind() const override {
    return "haproxy";
  }

  output_report sync(const output_batch& batch, steady_time now) override {
    take_changes(batch.pools);
    output_report report;
    auto bad = apply(now);
    if (!bad)
      bad = find_busy(batch.draining, report.busy);
    if (bad)
      worker_ = 0;
    report.applied = !bad;
    report.error = bad ? text_of(bad) : config_error_;
    if (reported_findings_ != file_.findings())
      report.findings = reported_findings_ = file_.findings();
    report.reloads = reloads_;
    return report;
  }

  void stop() override {
    program_->stop();
  }

private:
  void take_changes(const pool_changes& changes) {
    for (const auto& [name, after] : changes) {
      auto before = std::exchange(pools_[name], after);
      if (!after)
        pools_.erase(name);
      if (!have_same_routes(before, after)) {
        routes_have_changed_ = true;
        file_.forget_rejection(name);
      }
      for (const auto& version : {before, after})
        if (version)
          for (const auto& entry : version->backends)
            changed_backends_[entry.first] = name;
      file_is_stale_ = true;
    }
  }

  status apply(steady_time now) {
    if (options_.layout.is_standalone && !program_->is_running()) {
      if (auto bad = start(now))
        return bad;
    } else if (auto running = socket_.processes(); !running) {
      // An existing HAProxy may need the file in order to start.
      if (is_file_due(now))
        install(now);
      return running.error();
    } else if (auto bad = follow(*running)) {
      return bad;
    }
    if (auto bad = update_servers())
      return bad;
    if (!is_file_due(now))
      return {};
    if (auto marker = install(now);
        !marker.empty() && !loaded_.backends.contains(marker))
      if (auto bad = reload(marker))
        return bad;
    return update_servers();
  }

  bool is_file_due(steady_time now) {
    if (routes_have_changed_ || now < recheck_at_)
      return routes_have_changed_;
    recheck_at_ = now + recheck_interval;
    return (file_is_stale_ && !options_.layout.is_standalone)
           || !config_error_.empty() || file_.may_be_outdated();
  }

  /// @returns the file's marker; empty after a failure.
  std::string install(steady_time now) {
    routes_have_changed_ = file_is_stale_ = false;
    recheck_at_ = now + recheck_interval;
    auto marker = file_.install(pools_, loaded_.frontends);
    config_error_ = marker ? "" : text_of(marker.error());
    return marker ? *marker : "";
  }

  status start(steady_time now) {
    loaded_ = {};
    auto has_failed = std::exchange(worker_, 0) == 0 && !config_error_.empty();
    if ((has_failed && !is_file_due(now)) || install(now).empty())
      return fail(errc::invalid_config, config_error_);
    auto bad = program_->start(
      {"-W", "-db", "-S",
       "unix@" + options_.socket.filename().string() + ",mode,600", "-f",
       options_.config_file.string()});
    return bad ? bad : await_worker(std::nullopt);
  }

  status reload(const std::string& marker) {
    auto before = socket_.processes();
    if (!before)
      return before.error();
    socket_.reload();
    if (auto bad = await_worker(before->failed_reloads))
      return bad;
    routes_have_changed_ = false;
    if (worker_ == before->worker)
      config_error_ = "the reload has failed; HAProxy's log says why";
    else if (!loaded_.backends.contains(marker))
      config_error_ = "HAProxy does not load " + options_.config_file.string()
                      + "; add it with -f";
    // Each reload leaves a process behind for a while.
    if (!config_error_.empty())
      recheck_at_ += 10 * recheck_interval;
    reloads_ += worker_ != before->worker ? 1 : 0;
    spdlog::info("haproxy reloaded worker={} backends={}", worker_,
                 loaded_.backends.size());
    return {};
  }

  /// Waits for another worker than the present one, or for a failed reload.
  status await_worker(std::optional<int> failed_before) {
    result<haproxy_processes> running
      = fail(errc::timeout, "HAProxy has not loaded its configuration");
    await_condition(load_timeout, [&] {
      if (options_.layout.is_standalone && !program_->is_running()) {
        running
          = fail(errc::launch_failed, "HAProxy has exited while it loaded");
        return true;
      }
      auto seen = socket_.processes();
      if (!seen || seen->worker == 0
          || (seen->worker == worker_ && seen->failed_reloads == failed_before))
        return false;
      running = std::move(seen);
      return true;
    });
    return running ? follow(*running) : running.error();
  }

  void note_old_workers(const std::set<int>& pids) {
    auto now = std::chrono::steady_clock::now();
    std::erase_if(old_workers_, [&](const auto& entry) {
      return !pids.contains(entry.first);
    });
    for (auto pid : pids) {
      auto [entry, is_new] = old_workers_.try_emplace(pid, old_worker{now});
      auto& [since, usable] = entry->second;
      if (is_new && pid == worker_)
        usable = enabled_servers(loaded_);
      if (now >= since + haproxy_idle_timeout)
        usable.emplace();
    }
  }

  /// Notes old workers, and reads what a new one has.
  status follow(const haproxy_processes& running) {
    note_old_workers(running.old_workers);
    if (running.worker == 0)
      return fail(errc::unreachable, "HAProxy has no worker");
    if (running.worker == worker_)
      return {};
    auto contents = socket_.contents(running.worker);
    if (!contents)
      return contents.error();
    loaded_ = std::move(*contents);
    worker_ = running.worker;
    routes_have_changed_ = true;
    retiring_.clear();
    for (const auto& [name, one] : pools_)
      for (const auto& entry : one->backends)
        changed_backends_[entry.first] = name;
    return {};
  }

  const backend& wanted(const std::string& pool_name,
                        const std::string& name) const {
    static const backend none;
    auto owner = pools_.find(pool_name);
    if (owner == pools_.end() || !owner->second->backends.contains(name))
      return none;
    return owner->second->backends.at(name);
  }

  status update_servers() {
    std::vector<std::string> commands;
    for (const auto& [name, pool_name] : changed_backends_) {
      auto live = loaded_.backends.find(name);
      // A backend that goes keeps serving until the reload has replaced it.
      if (live == loaded_.backends.end()
          || (routes_have_changed_
              && wanted(pool_name, name).routing == route{}))
        continue;
      plan_servers(name, wanted(pool_name, name), live->second, commands);
      if (live->second.size() > wanted(pool_name, name).servers.size())
        retiring_.insert(name);
    }
    auto answer = socket_.run(worker_, commands);
    if (!answer)
      return answer.error();
    if (auto error = first_error(*answer); !error.empty())
      return fail(errc::conflict, "HAProxy refuses a command: " + error);
    if (!routes_have_changed_)
      changed_backends_.clear();
    return {};
  }

  /// Deletes a backend's disabled servers that are idle, and notes the others.
  status retire_servers(const std::string& name, std::set<std::string>& busy) {
    auto active = socket_.busy_servers(worker_, name);
    if (!active)
      return active.error();
    busy.insert(active->begin(), active->end());
    auto is_done = true;
    std::erase_if(loaded_.backends.at(name), [&](const auto& entry) {
      if (entry.second.is_enabled)
        return false;
      // HAProxy refuses while it has an idle connection to the server.
      auto answer
        = active->contains(entry.first)
            ? std::string{}
            : socket_.run(worker_, {"del server " + name + "/" + entry.first});
      auto is_deleted = answer && answer->starts_with("Server deleted");
      is_done = is_done && is_deleted;
      return is_deleted;
    });
    if (is_done)
      retiring_.erase(name);
    return {};
  }

  status find_busy(const std::set<std::string>& draining,
                   std::set<std::string>& busy) {
    for (const auto& name : std::set{retiring_})
      if (auto bad = retire_servers(name, busy))
        return bad;
    for (const auto& [pid, old] : old_workers_) {
      for (const auto& name : draining)
        if (!old.usable || old.usable->contains(name))
          busy.insert(name);
      if (std::ranges::includes(busy, draining))
        break;
      auto active = socket_.busy_servers(pid);
      if (!active)
        return active.error();
      busy.insert(active->begin(), active->end());
    }
    std::erase_if(busy, [&](const std::string& name) {
      return !draining.contains(name);
    });
    return {};
  }

  haproxy_options options_;
  std::unique_ptr<proxy_process> program_;
  config_file file_;
  master_socket socket_;

  pool_changes pools_;
  /// With the name of their pool.
  std::map<std::string, std::string> changed_backends_;
  bool routes_have_changed_ = true;
  bool file_is_stale_ = false;
  steady_time recheck_at_;
  std::string config_error_;
  pool_findings reported_findings_;

  /// The process that `loaded_` describes; 0 if it must be read again.
  int worker_ = 0;
  worker_contents loaded_;
  /// Backends that have disabled servers.
  std::set<std::string> retiring_;
  std::map<int, old_worker> old_workers_;
  uint64_t reloads_ = 0;
};

} // namespace

std::unique_ptr<output>
make_haproxy_output(haproxy_options options,
                    std::unique_ptr<proxy_process> program) {
  return std::make_unique<haproxy_output>(std::move(options),
                                          std::move(program));
}

} // namespace agora::discovery
