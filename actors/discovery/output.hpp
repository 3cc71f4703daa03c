// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"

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

  friend bool operator==(const pool_finding&, const pool_finding&) = default;
};

/// By the pool's name.
using pool_findings = std::map<std::string, std::vector<pool_finding>>;

struct output_report {
  /// Whether no removed server gets new requests. This may hold despite
  /// `error`.
  bool applied = true;
  std::string error = {};
  /// Those of the batch's draining servers that still have requests.
  std::set<std::string> busy = {};
  /// All that hold now.
  pool_findings findings = {};
  uint64_t reloads = 0;

  static output_report failure(const status& why) {
    return {false, text_of(why)};
  }
};

/// Something that is kept equal to the catalog: a proxy, or a store. Each
/// output has a thread of its own, so it may block, for a limited time.
class output {
public:
  virtual ~output() = default;

  /// "haproxy", for reports and metrics.
  virtual std::string kind() const = 0;

  /// Applies `batch`. It is also called several times a second with no changes,
  /// to notice restarts. Each change comes once, so an output that fails must
  /// remember what it has yet to do.
  virtual output_report sync(const output_batch& batch, steady_time now) = 0;
};

/// A proxy program in its own directory. Its daemon outlives kill -9 of this
/// process and is adopted by the next; the destructor stops it gracefully.
class proxy_process {
public:
  struct outcome {
    int exit_code = 0;
    std::string output;
  };

  virtual ~proxy_process() = default;

  virtual bool is_running() = 0;

  /// Starts the daemon. Fails: errc::launch_failed, with its last words, also
  /// while a restart is backing off.
  virtual status start(const std::vector<std::string>& arguments) = 0;

  /// Runs the program once, beside the daemon. Fails: errc::launch_failed,
  /// errc::timeout.
  virtual result<outcome> run(const std::vector<std::string>& arguments) = 0;
};

} // namespace agora::discovery
