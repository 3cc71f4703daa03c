// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/haproxy/haproxy_output.hpp"

#include "actors/discovery/access_log.hpp"
#include "actors/discovery/certificate_follower.hpp"
#include "actors/discovery/haproxy/config_file.hpp"
#include "actors/discovery/haproxy/name_backend.hpp"
#include "actors/discovery/haproxy/request_holder.hpp"
#include "actors/discovery/haproxy/worker_tracker.hpp"
#include "actors/discovery/port_listing.hpp"
#include "actors/discovery/source_filter.hpp"
#include "actors/discovery/udp/udp_relay.hpp"
#include "actors/discovery/user_follower.hpp"
#include "runtime/base/await_condition.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/node/node_program.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

constexpr std::chrono::seconds load_timeout{30};
/// For taken ports, new certificates and failed reloads. The file's servers,
/// which only a restart of HAProxy reads, are this old at most.
constexpr std::chrono::seconds recheck_interval{2};

bool have_same_routes(const pool_ptr& one, const pool_ptr& other) {
  static const pool none;
  if ((one ? *one : none).zones != (other ? *other : none).zones)
    return false;
  return std::ranges::equal(
    (one ? *one : none).backends, (other ? *other : none).backends,
    [](const auto& left, const auto& right) {
      return left.first == right.first
             && left.second.routing == right.second.routing;
    });
}

std::vector<std::string> honoured_keys(const haproxy_options& options) {
  using namespace balancer_keys;
  std::vector<std::string> keys{allow,   compress,      grpc,   prefix,
                                publish, redirect_from, timeout};
  if (options.layout.https || !options.layout.trusted_proxies.empty())
    keys.emplace_back(https_only);
  if (options.users)
    keys.emplace_back(users);
  return keys;
}

class haproxy_output final : public output {
public:
  haproxy_output(haproxy_options options,
                 std::unique_ptr<proxy_process> program)
    : options_(std::move(options)),
      program_(std::move(program)),
      file_(options_.layout, options_.config_file, *program_),
      socket_(options_.socket),
      relay_(
        [this](const route& routing, bool is_public) {
          return listen_hosts(options_.layout, routing, is_public);
        },
        options_.sources_file) {
    // nop
  }

  std::string kind() const override {
    return "haproxy";
  }

  output_report sync(const output_batch& batch, steady_time now) override {
    take_changes(batch.pools);
    meter_.take_changes(batch.pools);
    sleepers_.take_changes(batch.pools);
    // A port that was taken may have become free, and is listed at an install.
    auto udp_sockets = relay_.private_sockets();
    relay_.sync(batch.pools, now);
    routes_have_changed_ |= udp_sockets != relay_.private_sockets();
    routes_have_changed_ |= file_.set_sources(sources_.lines());
    output_report report;
    if (options_.users && options_.users->poll(batch.pools))
      routes_have_changed_ = true;
    // Before the first install, the follower would take all hosts for removed.
    if (options_.follower && is_loaded_.has_value()
        && options_.follower->poll(*is_loaded_))
      routes_have_changed_ = true;
    auto is_quick = sleepers_.is_quick_sync(batch, now)
                    && is_loaded_.value_or(false) && !routes_have_changed_;
    auto bad = is_quick ? status{} : apply(now);
    if (is_loaded_.has_value())
      is_loaded_ = !bad && config_error_.empty();
    if (!bad)
      bad = workers_.find_busy(batch.draining, report.busy);
    if (bad)
      workers_.forget();
    else
      report.traffic = read_traffic();
    if (!bad)
      holder_.poll(running_, now, report);
    report.cannot_hold = !config_error_.empty();
    report.applied = !bad;
    report.error = bad ? text_of(bad) : config_error_;
    describe(report);
    report.due = sleeps_until(report);
    return report;
  }

  void on_change(const std::function<void()>& wake) override {
    program_->on_exit(wake);
  }

  void stop() override {
    program_->stop();
  }

private:
  /// Unset while only a poll shows what HAProxy does. That includes a restart
  /// of one that the site runs.
  std::optional<steady_time> sleeps_until(const output_report& report) const {
    auto now = std::chrono::steady_clock::now();
    if (!options_.layout.is_standalone || !report.error.empty()
        || !report.busy.empty() || !is_loaded_.value_or(false)
        || routes_have_changed_ || !workers_.is_settled()
        || !sleepers_.backends().empty() || meter_.is_due(now))
      return std::nullopt;
    auto due = std::min(meter_.next_reading(), now + recheck_interval);
    if (options_.follower)
      due = std::min(due, options_.follower->next_poll());
    return options_.users ? std::min(due, options_.users->next_poll()) : due;
  }

  void describe(output_report& report) {
    const auto& layout = options_.layout;
    if (std::exchange(has_installed_, false) && layout.https)
      report.secured_hosts
        = secured_hosts(pools_, file_.served_files(),
                        options_.follower ? options_.follower->held_hosts()
                                          : std::set<std::string>{});
    // Behind a trusted proxy, TLS may end there.
    if (report.secured_hosts && layout.trusted_proxies.empty())
      without_certificate_
        = unreachable_by_https(pools_, *report.secured_hosts);
    auto findings = file_.findings();
    if (!options_.follower || options_.follower->is_off())
      for (const auto& [name, found] : without_certificate_)
        findings[name].push_back(found.front());
    relay_.report(findings);
    if (options_.users)
      options_.users->report(findings);
    if (options_.follower)
      options_.follower->report(findings, report);
    if (reported_findings_ != findings)
      report.findings = reported_findings_ = std::move(findings);
    report.reloads = reloads_;
    report.http_port = layout.http ? layout.http->port : 0;
    report.https_port = layout.https ? layout.https->port : 0;
    report.keys = honoured_keys(options_);
    if (const auto& shared = layout.http ? layout.http : layout.https;
        shared && !is_loopback(shared->host))
      report.is_strict = layout.is_strict;
    report.certificates = file_.take_certificates();
  }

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

  /// What a failure leaves unread is part of the next reading.
  std::optional<traffic_reading> read_traffic() {
    // A reload may have taken seconds since the sync began.
    auto now = std::chrono::steady_clock::now();
    if (!meter_.is_due(now) || workers_.count_traffic())
      return std::nullopt;
    return meter_.finish(now);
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
    if (!is_file_due(now))
      return update_servers(true);
    if (auto bad = update_servers(false))
      return bad;
    if (auto marker = install(now);
        !marker.empty() && !workers_.loaded().backends.contains(marker))
      if (auto bad = reload(marker))
        return bad;
    // After a failed reload, the old worker still serves its ports.
    if (config_error_.empty())
      if (auto bad
          = listing_.update(file_.private_sockets(), relay_.private_sockets()))
        config_error_ = text_of(bad);
    return update_servers(true);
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
    auto holds_ports = workers_.worker() != 0 || !options_.layout.is_standalone;
    const auto& follower = options_.follower;
    if (follower)
      file_.set_automatic(
        {follower->certificates(), follower->version(), follower->challenges(),
         read_name_route(follower->name()), follower->redirected_hosts()});
    if (options_.users)
      file_.set_users(options_.users->lists());
    file_.set_logs_requests(options_.requests && options_.requests->is_fed());
    auto marker
      = file_.install(pools_, holds_ports ? workers_.loaded().frontends
                                          : std::set<std::string>{});
    // HAProxy must not open a port of which the agent cannot learn. The
    // relay's are open already, even if the file is refused.
    if (auto bad
        = listing_.extend(file_.private_sockets(), relay_.private_sockets());
        bad && marker)
      marker = bad;
    if (follower && options_.layout.https)
      follower->want(pools_, file_.served_files());
    is_loaded_ = false;
    has_installed_ = true;
    config_error_ = marker ? "" : text_of(marker.error());
    return marker ? *marker : "";
  }

  status start(steady_time now) {
    auto has_failed = workers_.worker() == 0 && !config_error_.empty();
    workers_.forget();
    auto output
      = options_.requests ? options_.requests->open_writer() : unique_fd{};
    if ((has_failed && !is_file_due(now)) || install(now).empty())
      return fail(errc::invalid_config, config_error_);
    auto bad = program_->start(
      {"-W", "-db", "-S",
       "unix@" + options_.socket.filename().string() + ",mode,600", "-f",
       options_.config_file.string()},
      output.get());
    return bad ? bad : await_worker(std::nullopt);
  }

  status reload(const std::string& marker) {
    auto before = socket_.processes();
    if (!before)
      return before.error();
    // The next worker counts from 0.
    if (auto bad = workers_.count_traffic())
      meter_.interrupt();
    socket_.reload();
    if (auto bad = await_worker(before->failed_reloads))
      return bad;
    routes_have_changed_ = false;
    if (workers_.worker() == before->worker)
      config_error_ = "the reload has failed; HAProxy's log says why";
    else if (!workers_.loaded().backends.contains(marker))
      config_error_ = "HAProxy does not load " + options_.config_file.string()
                      + "; add it with -f";
    // Each reload leaves a process behind for a while.
    if (!config_error_.empty())
      recheck_at_ += 10 * recheck_interval;
    reloads_ += workers_.worker() != before->worker ? 1 : 0;
    logfmt::info("haproxy reloaded worker={} backends={}", workers_.worker(),
                 workers_.loaded().backends.size());
    return {};
  }

  /// Waits for another worker than the present one, or for a failed reload.
  status await_worker(std::optional<int> failed_before) {
    status bad
      = fail(errc::timeout, "HAProxy has not loaded its configuration");
    await_condition(load_timeout, [&] {
      if (options_.layout.is_standalone && !program_->is_running()) {
        bad = fail(errc::launch_failed, "HAProxy has exited while it loaded");
        return true;
      }
      auto seen = socket_.processes();
      if (!seen || seen->worker == 0
          || (seen->worker == workers_.worker()
              && seen->failed_reloads == failed_before))
        return false;
      // From 3.1 on, a worker is listed before it takes commands.
      bad = follow(*seen);
      return !bad;
    });
    return bad;
  }

  /// A new worker may have loaded any file, so everything is compared again.
  status follow(const haproxy_processes& running) {
    if (running.worker != workers_.worker()) {
      routes_have_changed_ = true;
      for (const auto& [name, one] : pools_)
        for (const auto& entry : one->backends)
          changed_backends_[entry.first] = name;
    }
    running_ = running;
    return workers_.follow(running);
  }

  /// @param empties_removed Until a reload has been tried, a backend that was
  ///        removed or renamed keeps serving.
  status update_servers(bool empties_removed) {
    static const backend none;
    backend_map wanted;
    for (const auto& [name, pool_name] : changed_backends_) {
      auto owner = pools_.find(pool_name);
      if (owner != pools_.end() && owner->second->backends.contains(name))
        wanted[name] = &owner->second->backends.at(name);
      else if (empties_removed)
        wanted[name] = &none;
    }
    if (empties_removed)
      changed_backends_.clear();
    return workers_.set_servers(wanted);
  }

  haproxy_options options_;
  std::unique_ptr<proxy_process> program_;
  config_file file_;
  master_socket socket_;
  udp_relay relay_;
  port_listing listing_{options_.sockets_file};
  source_filter sources_{options_.sources_file};
  traffic_meter meter_;
  worker_tracker workers_{socket_, meter_};
  sleeper_table sleepers_;
  request_holder holder_{socket_, sleepers_};
  haproxy_processes running_;

  pool_changes pools_;
  /// With the name of their pool.
  std::map<std::string, std::string> changed_backends_;
  bool routes_have_changed_ = true;
  bool file_is_stale_ = false;
  /// Whether HAProxy runs with the file. Unset before the first install.
  std::optional<bool> is_loaded_;
  /// Since the last report.
  bool has_installed_ = false;
  steady_time recheck_at_;
  std::string config_error_;
  pool_findings reported_findings_;
  pool_findings without_certificate_;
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
