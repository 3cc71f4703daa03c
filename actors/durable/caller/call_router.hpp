// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/interfaces.hpp"

#include <chrono>
#include <map>
#include <set>

namespace agora::shards {

/// Knows the leaders of the shards, and which requests each has yet to get.
/// It has no I/O, but runs the `done` of each request.
class call_router {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// @param id_prefix Random. With a request's number, it is the id of a call
  ///        that has none.
  /// @param timeout Less than receipt_life, or a repeat could act twice.
  call_router(std::string id_prefix, std::chrono::milliseconds timeout)
    : id_prefix_(std::move(id_prefix)), timeout_(timeout) {
    // nop
  }

  void ask(asked what, time_point now);

  void take_replies(session_number from, Replies replies);

  void session_ended(session_number number);

  /// Why a member was not reached last. A timeout's message tells that.
  void note_obstacle(status why) {
    obstacle_ = std::move(why);
  }

  /// Fails overdue requests, and has refused repeats sent again.
  void tick(time_point now);

  /// Fails all requests.
  void give_up(const status& why);

  bool is_idle() const {
    return open_.empty();
  }

  /// What to send over which session.
  std::vector<std::pair<session_number, Requests>> take_bodies();

  /// All addresses that the connected members name.
  std::set<std::string> named_addresses() const;

private:
  /// A session, and the term in which its member leads.
  using claim = std::pair<session_number, uint64_t>;

  struct open_request {
    asked what;
    time_point deadline;
    size_t bytes = 0;
    bool has_own_id = false;
    claim sent_to = {};
    uint32_t attempts = 0;
  };

  void choose_leaders();
  void take_reply(session_number from, Reply& reply);
  std::optional<uint32_t> shard_for(const Request& request) const;
  void finish(std::map<uint64_t, open_request>::iterator request,
              Answer answer);

  std::string id_prefix_;
  std::chrono::milliseconds timeout_;
  std::map<session_number, Standing> members_;
  /// By shard. The term is 0 while none is known.
  std::vector<claim> leaders_;
  /// By shard: the receipts to release with its next requests.
  std::vector<std::vector<std::string>> released_;
  /// By number, and so by deadline.
  std::map<uint64_t, open_request> open_;
  size_t open_bytes_ = 0;
  uint64_t last_number_ = 0;
  /// The requests after this one may have to be sent.
  uint64_t routed_until_ = 0;
  bool has_refused_repeats_ = false;
  status obstacle_;
};

} // namespace agora::shards
