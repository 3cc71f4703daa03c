// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/master_context.hpp"

#include "agora/session/listings.pb.h"

#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace agora {

/// Decides which of the schedulers with one key is active. The others stand by
/// in the order of their arrival, in the leader's memory only: the log records
/// just the winner's subscription, whose incarnation fences the one before.
///
/// A standby is promoted when the active scheduler's session ends, when its
/// heartbeats stop, or when it does not reach a new leader in time.
class standby_handler {
public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr size_t standbys_limit = 16;
  /// Longer than a driver waits for the answer to its heartbeats, so that it
  /// has stepped down by then.
  static constexpr std::chrono::seconds heartbeat_timeout{6};
  /// How long a new leader waits for the scheduler that was active.
  static constexpr std::chrono::seconds return_timeout{1};

  struct candidate {
    call_origin from;
    v1::scheduler::Call::Subscribe call;
    /// The holder's incarnation that it was last told of; 0 for no holder.
    std::optional<uint64_t> told = {};
  };

  explicit standby_handler(master_context& context) : context_(context) {
    // nop
  }

  /// Queues a valid subscription with a key.
  /// @returns errc::limit_reached, errc::stale_incarnation.
  status add(const call_origin& from, v1::scheduler::Call::Subscribe call);

  bool has(session_number session) const {
    return members_.contains(session);
  }

  size_t count(const std::string& key) const {
    auto found = groups_.find(key);
    return found != groups_.end() ? found->second.waiting.size() : 0;
  }

  /// Adds the programs of its active scheduler and of its standbys.
  /// @param with_runtime Adds the active one's report of its actors too.
  void list_schedulers(session::FrameworkSummary& summary,
                       bool with_runtime) const;

  void heartbeat(session_number session);
  void session_lost(session_number session);

  /// The subscription of a session that take_promoted() named was applied or
  /// rejected.
  void subscription_decided(session_number session, bool accepted);

  /// Has agents send again what the last scheduler did not acknowledge. Each
  /// such update holds back its task's later ones until its retry.
  void request_statuses(const framework_record& framework);

  /// The key's framework has ended. Returns its standbys, which end with it.
  std::vector<session_number> dismiss(const std::string& key);

  /// The candidates whose subscriptions are to be proposed now.
  std::vector<candidate> take_promoted();

  std::optional<time_point> next_deadline() const {
    return due_.next();
  }

private:
  struct group {
    std::deque<candidate> waiting;
    /// A subscription is proposed and not decided yet.
    bool promoting = false;
  };

  struct member {
    std::string key;
    time_point heard;
    bool promoting = false;
  };

  /// From when a standby may take the framework.
  time_point vacant_at(const framework_record* framework) const;
  std::optional<candidate> elect(const std::string& key, group& of);
  void announce(group& of, const framework_record& framework);

  master_context& context_;
  std::map<std::string, group> groups_;
  /// Standbys, and active schedulers with a key.
  std::map<session_number, member> members_;
  deadline_queue<std::string> due_;
};

} // namespace agora
