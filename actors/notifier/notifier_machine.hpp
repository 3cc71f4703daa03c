// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/notify/message_planner.hpp"
#include "runtime/base/result.hpp"

#include "agora/history/queries.pb.h"
#include "agora/session/listings.pb.h"

namespace agora::notify {

/// Of one source's problems, of its events, and of a page of the history.
inline constexpr size_t subjects_limit = 5'000;
inline constexpr int pages_limit = 20;

/// A job framework has the id of the service framework beside it. Any other
/// framework keeps its role, so a tenant cannot pass for the cluster's.
source_id source_of(const session::FrameworkSummary& framework);

/// Empty if the scheduler must not be asked. Another program may have the last
/// address of one that is gone.
std::string scheduler_url_of(const session::FrameworkSummary& framework,
                             bool is_secure);

/// The run behind an event, and where to ask about it.
struct failed_run {
  std::string id;
  std::string scheduler_url;
};

/// A message for a channel.
struct delivery {
  Channel channel;
  message_plan plan;
  /// By the position of their items in the message.
  std::map<size_t, failed_run> runs;
};

/// The channel as the log must have it before the message leaves. Otherwise a
/// receiver whose answer is lost would never hear that a problem has ended.
/// @returns nothing if the message opens no problem.
std::optional<Channel> channel_before(const delivery& due);

/// The channel with the progress that an attempt has made.
/// @returns nothing if the log has that already.
std::optional<Channel> channel_after(const delivery& sent,
                                     const status& failure, int64_t now_ns);

/// What the leader tells in one round. It is read in this order, so that the
/// frameworks include that of each event.
struct round_facts {
  Channels channels;
  /// Newest first. The history has what happened between two polls, or two
  /// leaders.
  std::vector<history::Event> events;
  std::vector<session::FrameworkSummary> frameworks;
};

/// Each part must be answered by `take_reading` or `end_delivery`.
struct round_work {
  std::vector<session::FrameworkSummary> schedulers;
  bool reads_doctor = false;
  std::vector<delivery> deliveries;
};

/// What a leader keeps between rounds. The next one needs none of it.
class notifier_machine {
public:
  explicit notifier_machine(bool is_secure) : is_secure_(is_secure) {
    // nop
  }

  /// Call it before the channels are read. Progress that is older than the end
  /// of a delivery would have its message planned twice.
  void begin_round(int64_t now_ns);

  /// This master does not lead, or there is no channel.
  void forget();

  /// The first page of the events that some channel may lack.
  history::Query history_query(const Channels& channels, int64_t now_ns);

  /// The history has refused that query for its size.
  void shorten_history(int64_t now_ns);

  round_work end_round(const round_facts& facts, int64_t now_ns);

  /// @param id Empty for the doctor.
  void take_reading(const source_id& id, const result<reading>& found);

  /// @param is_told Whether the message was both delivered and recorded.
  void end_delivery(const Channel& channel, bool is_told);

private:
  struct attempt {
    enum { rests, runs, has_told, has_failed } state = rests;
    int64_t backoff_ns = 0;
    int64_t ended_ns = 0;
  };

  bool begin_reading(const source_id& id, int64_t interval_ns, int64_t now_ns);
  void take_event(const source_id& id, const history::Event& event);
  std::optional<delivery> begin_delivery(const Channel& channel,
                                         int64_t now_ns);

  bool is_secure_;
  std::map<source_id, source_table> sources_;
  std::set<source_id> being_read_;
  /// By tenant and name.
  std::map<std::pair<std::string, std::string>, attempt> attempts_;
  int64_t history_ns_ = 0;
};

} // namespace agora::notify
