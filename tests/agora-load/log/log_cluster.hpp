// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/unique_fd.hpp"
#include "tests/agora-load/cluster/child_program.hpp"
#include "tests/agora-load/cluster/own_masters.hpp"
#include "tests/agora-load/cluster/process_usage.hpp"
#include "tests/agora-load/cluster/progress_line.hpp"
#include "tests/agora-load/log/log_clients.hpp"
#include "tests/agora-load/log/log_run.hpp"

#include "agora/session/masters.pb.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace agora {

class cluster_client;

} // namespace agora

namespace agora::load {

/// The processes of a run that measures a log: its members, in a temporary
/// directory; the clients are in this process. All of it goes with this object.
///
/// Every wait ends: with what was waited for, with the end of a member, with
/// SIGINT or SIGTERM (errc::shutting_down), or when nothing has changed for
/// `patience` (errc::timeout, which says what is missing).
class log_cluster {
public:
  /// Signals must be blocked (block_signals) before any thread was started.
  /// Returns when a member leads and clients know it.
  /// @param keys_in_turn See client_settings::in_turn.
  static result<std::unique_ptr<log_cluster>>
  start(const log_load_settings& settings, bool keys_in_turn = false);

  log_cluster(const log_cluster&) = delete;
  log_cluster& operator=(const log_cluster&) = delete;
  ~log_cluster();

  log_clients& clients() {
    return *clients_;
  }

  progress_line& progress() {
    return progress_;
  }

  uint32_t connections() const noexcept {
    return connections_;
  }

  const std::vector<node_address>& addresses() const noexcept {
    return reserved_.addresses;
  }

  /// Which member the clients follow. Fails: errc::not_leader: none.
  result<size_t> leading_member() const;

  /// CPU and memory of a member. @pre It runs.
  result<process_usage> usage(size_t which) const;

  /// Waits until `missing` returns nothing.
  status wait(const std::function<std::optional<std::string>()>& missing);

  /// Lets the load go on for so long.
  status run_for(std::chrono::milliseconds time);

  /// Starts a member that does not run, on its data.
  status start_member(size_t which);

  /// Ends it at once with SIGKILL.
  void kill_member(size_t which);

  /// Removes its data. @pre It does not run.
  status wipe_member(size_t which);

  /// What the member that leads says of all.
  result<session::MasterList> ask_members();

  /// Removes a member from the log, or takes it in.
  status remove_from_log(size_t which);
  status add_to_log(size_t which);

  /// Waits until a member votes, and lacks no more than what is under way.
  status await_member(size_t which);

private:
  explicit log_cluster(const log_load_settings& settings);

  status begin(bool keys_in_turn);
  status look(std::chrono::milliseconds longest);
  status change(const session::ChangeMasters& what);
  std::string name_of(size_t which) const;

  log_load_settings settings_;
  uint32_t connections_;
  progress_line progress_;
  std::filesystem::path directory_;
  unique_fd signals_;
  reserved_addresses reserved_;
  std::vector<std::optional<child_program>> members_;
  /// Members that were wiped found nothing any more.
  bool founded_ = false;
  std::unique_ptr<log_clients> clients_;
  std::unique_ptr<cluster_client> questions_;
};

} // namespace agora::load
