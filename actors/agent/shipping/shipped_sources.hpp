// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/shipping/otlp_messages.hpp"
#include "actors/agent/shipping/shipping_report.hpp"
#include "actors/container_messages.hpp"

namespace agora {

/// The lines of one request, and the positions behind them.
struct log_batch {
  otlp::Request request;
  /// By container. `more` is false once the source has nothing more to come.
  std::map<std::string, logs::log_page> pages;
  int64_t lines = 0;
  int64_t bytes = 0;
  /// Further lines are waiting.
  bool more = false;
};

/// The sandboxes whose output is shipped, and how far it has been sent. Each
/// call may block on the disk. Not thread-safe.
class shipped_sources {
public:
  static constexpr size_t sources_limit = 100'000;

  shipped_sources(const std::filesystem::path& work_dir,
                  std::shared_ptr<shipping_report> report);

  /// Reads the positions that an earlier agent process has stored.
  void load();

  /// Does nothing for a sandbox that it follows already.
  void take(const otlp::Source& source);
  /// Both tell which containers have ended.
  void take(const containers_forget& ended);
  void take(const containers_known& running);

  /// Reads about `batch_bytes` of lines. They are read again until commit().
  log_batch collect(int64_t batch_bytes);
  void commit(const log_batch& sent);

private:
  struct followed {
    otlp::Source stored;
    bool has_ended = false;
    /// An earlier agent process has launched it.
    bool is_recovered = false;
  };

  void store(const std::string& container);
  void forget(const std::string& container);

  std::filesystem::path directory_;
  std::shared_ptr<shipping_report> report_;
  std::map<std::string, followed> sources_;
  /// The next batch begins behind this source, so that all take turns.
  std::string last_read_;
};

} // namespace agora
