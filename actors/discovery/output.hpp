// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"

#include <functional>
#include <optional>
#include <utility>

namespace agora::discovery {

/// What has changed since an output's last sync.
struct output_batch {
  pool_changes pools;
  /// The server names of all instances whose kill waits for the balancers.
  std::set<std::string> draining;
  /// Whether each known framework is being followed now.
  std::map<std::string, bool> is_live;
  /// Every source has told which framework it is.
  bool knows_all_frameworks = false;
};

struct pool_finding {
  catalog::Finding::Kind kind = catalog::Finding::NOTE;
  std::string reason;
  /// See catalog::Finding; -1 for all ports.
  int port = -1;
  std::string code = {};

  friend bool operator==(const pool_finding&, const pool_finding&) = default;
};

/// By the pool's name.
using pool_findings = std::map<std::string, std::vector<pool_finding>>;

/// Keeps an output's findings, so that they are copied only after a change.
class findings_table {
public:
  void set(const std::string& pool_name, std::vector<pool_finding> found) {
    auto& known = all_[pool_name];
    has_changed_ = has_changed_ || known != found;
    known = std::move(found);
    if (known.empty())
      all_.erase(pool_name);
  }

  /// Nothing if they are the same as at the last call.
  std::optional<pool_findings> take_changed() {
    return std::exchange(has_changed_, false) ? std::optional{all_}
                                              : std::nullopt;
  }

private:
  pool_findings all_;
  bool has_changed_ = false;
};

/// What a proxy has counted since its last reading.
struct traffic_reading {
  steady_time from;
  steady_time until;
  /// By framework. Only their items are set.
  std::map<std::string, catalog::TrafficSample> samples = {};
};

struct output_report {
  /// Whether no removed server gets new requests. This may hold despite
  /// `error`.
  bool applied = true;
  std::string error = {};
  /// Those of the batch's draining servers that still have requests.
  std::set<std::string> busy = {};
  /// All that hold now; unset if they are as last reported.
  std::optional<pool_findings> findings = {};
  uint64_t reloads = 0;
  /// Set if the output serves certificates, and they have changed.
  std::optional<certificate_names> certificates = {};
  std::optional<traffic_reading> traffic = {};
  /// It is a proxy that will never have a reading.
  bool cannot_measure = false;
  /// Of automatic certificates: the hosts whose state is not "valid", and the
  /// earliest expiry.
  size_t certificate_problems = 0;
  std::optional<std::time_t> certificate_expiry = {};
  /// By framework: the ids of catalog::Report::in_use.
  std::map<std::string, std::set<std::string>> in_use = {};
  /// An app is asleep, so its next request waits for the next sync.
  bool has_sleepers = false;
  /// It is a proxy whose loaded configuration may not hold requests.
  bool cannot_hold = false;
  /// Where it routes by host name; 0 for nowhere.
  uint16_t http_port = 0;
  uint16_t https_port = 0;
  /// One finding for each host with a certificate; unset if they are as before.
  std::optional<pool_findings> secured_hosts = {};
  /// Empty for none. Unset if it does not follow the masters.
  std::optional<std::string> cluster_name = {};
  /// The balancer_keys that it honours.
  std::vector<std::string> keys = {};
  /// Whether no client can choose the address that apps see. Unset if only this
  /// machine can be its client.
  std::optional<bool> is_strict = {};
  /// Unless the batch changes, it needs no sync before this time. Unset if it
  /// must poll its target.
  std::optional<steady_time> due = {};

  static output_report failure(const status& why) {
    return {false, text_of(why)};
  }
};

/// Something that is kept in sync with the catalog: a proxy, or a store. Each
/// output has a thread of its own, so it may block, for a limited time.
class output {
public:
  virtual ~output() = default;

  /// "haproxy", for reports and metrics.
  virtual std::string kind() const = 0;

  /// Applies `batch`. It is also called with no changes, to notice restarts:
  /// several times a second, or at output_report::due. Each change comes once,
  /// so an output that fails must remember what it has yet to do.
  virtual output_report sync(const output_batch& batch, steady_time now) = 0;

  /// Called before the first sync. `wake` asks for a sync, from any thread.
  virtual void on_change(const std::function<void()>& /*wake*/) {
    // nop
  }

  /// This process is shutting down: stops what the output supervises.
  virtual void stop() {
    // nop
  }
};

/// A proxy program in its own directory. Its daemon outlives kill -9 of this
/// process and is adopted by the next.
class proxy_process {
public:
  struct outcome {
    int exit_code = 0;
    std::string output;
  };

  virtual ~proxy_process() = default;

  virtual bool is_running() = 0;

  /// Starts the daemon. Fails: errc::launch_failed, with its last log line,
  /// also while a restart is backing off.
  /// @param output Becomes its standard output; -1 for its log.
  virtual status start(const std::vector<std::string>& arguments, int output)
    = 0;

  /// `wake` runs on another thread when this or a later daemon has exited.
  virtual void on_exit(const std::function<void()>& /*wake*/) {
    // nop
  }

  /// Sends the daemon SIGHUP.
  virtual void hang_up() = 0;

  /// Lets the daemon finish its requests, for a limited time, and ends it.
  virtual void stop() = 0;

  /// Runs the program once, beside the daemon. Fails: errc::launch_failed,
  /// errc::timeout.
  virtual result<outcome> run(const std::vector<std::string>& arguments) = 0;
};

} // namespace agora::discovery
