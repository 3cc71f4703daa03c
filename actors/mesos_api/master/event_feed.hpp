// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/protocol/exchange.hpp"

#include "agora/session/listings.pb.h"
#include "agora/v1/operator/master.pb.h"

#include <array>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <vector>

namespace agora::mesos {

/// The operator API's event streams of one leadership: their clients, and the
/// newest events, from which a stream is resumed. Thread-safe.
///
/// Its events are the master's changes, not a scheduler's. Each holds a whole
/// task, agent or framework, of which the history keeps only a summary.
class event_feed {
public:
  static constexpr std::chrono::seconds heartbeat_interval{15};

  /// Where a stream stands: it has every event before `sequence`, and all of
  /// the entries up to `index`.
  struct position {
    uint64_t sequence = 0;
    uint64_t index = 0;
  };

  struct client {
    http_reply_ptr reply;
    codec format = codec::json;
    /// Whether its events have their `position`.
    bool resumes = false;
    position from = {};
    principal_ptr principal = {};
  };

  /// @param name Tells its positions from those of other feeds; has no '.'.
  /// @param bytes_limit Of the events that are kept.
  explicit event_feed(std::string name, size_t bytes_limit = size_t{16} << 20)
    : name_(std::move(name)), bytes_limit_(bytes_limit) {
    // nop
  }

  /// The master has begun to send changes.
  void start();

  void publish(const session::ClusterChange& change);

  /// @returns false if the feed has had no client for five minutes.
  bool heartbeat();

  /// Ends all streams.
  void close(status reason);

  bool is_closed() const;

  /// The streams that are still open.
  size_t subscribers() const;

  /// Blocks until the feed has started.
  /// @returns the sequence of the next event, or why the feed has closed.
  result<uint64_t> await_start();

  std::string to_text(position at) const;

  /// Nothing if the text is not a position of this feed, or one that is too
  /// old.
  std::optional<position> parse(std::string_view text) const;

  /// Begins a stream with `subscribed`, a heartbeat and the events after
  /// `who.from`.
  /// @returns errc::limit_reached if those are not kept any more.
  status join(client who, std::string_view subscribed);

private:
  struct kept_event {
    uint64_t index = 0;
    /// Serialized, which takes a tenth of the memory.
    std::string event;
    std::string scope;
  };

  /// By codec, without and with the position; each is made when it is needed.
  using encodings = std::array<std::shared_ptr<const std::string>, 8>;

  void send(const client& to, uint64_t sequence, encodings& made) const;

  uint64_t next_sequence() const {
    return first_sequence_ + kept_.size();
  }

  std::string name_;
  size_t bytes_limit_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool has_started_ = false;
  status closed_;
  int idle_heartbeats_ = 0;
  std::vector<client> clients_;
  std::deque<kept_event> kept_;
  size_t kept_bytes_ = 0;
  uint64_t first_sequence_ = 0;
};

} // namespace agora::mesos
