// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/scheduler_api.hpp"
#include "runtime/contract/project_scope.hpp"

#include <deque>
#include <set>

namespace agora::kit {

/// Marathon's clients reject types that they do not know, so these go only to
/// streams that name them, or have `embed=agora`.
inline bool is_opt_in_event(std::string_view type) {
  return type.starts_with("agora_");
}

/// Fans events out to server-sent event streams, and keeps the newest so that a
/// client can resume. An event's id is "EPOCH-NUMBER"; each period in which a
/// scheduler is active has its own epoch.
class event_hub {
public:
  static constexpr size_t streams_limit = 512;
  /// Less than a stream may have queued, so that a replay always fits.
  static constexpr size_t replay_bytes = size_t{4} << 20;

  using detach_handler = std::function<void(const std::string& peer)>;

  /// @param on_detach Is called for each client that is found to be gone.
  explicit event_hub(std::string epoch, detach_handler on_detach = {})
    : epoch_(std::move(epoch)), on_detach_(std::move(on_detach)) {
    // nop
  }

  /// Starts a stream of `types`, or of all events, after the event `last_id`,
  /// or from now. Its header Agora-Resumed says whether none was missed.
  /// @param project Only the events of its apps and jobs are sent.
  /// @returns false if there are too many streams.
  bool subscribe(const http_reply_ptr& reply, std::set<std::string> types,
                 std::string_view last_id, std::string peer,
                 project_scope project = {});

  /// Whether all events after `last_id` are still kept.
  bool resumes_after(std::string_view last_id) const {
    return missed_after(last_id) <= kept_.size();
  }

  void publish(std::vector<api_event> events);

  /// The route that subscribes, with `event_type` and Last-Event-ID.
  route_result open_stream(const api_call& call);

  /// The route that gives the kept events, as a stream has them.
  route_result list_recent(const api_call& call) const;

  /// Keeps idle streams open through proxies.
  void keep_alive();

  /// Ends all streams, so that their clients look for the active scheduler.
  void close_all() {
    streams_.clear();
  }

  size_t streams() const {
    return streams_.size();
  }

  uint64_t published() const {
    return published_;
  }

private:
  struct stream {
    http_reply_ptr reply;
    std::set<std::string> types;
    std::string peer;
    project_scope project;
  };

  /// The number of events after `last_id`; UINT64_MAX for an unknown id.
  uint64_t missed_after(std::string_view last_id) const;

  /// The frames of the newest `count` events, as far as they are of `types`.
  std::shared_ptr<const std::string> newest(size_t count,
                                            const std::set<std::string>& types,
                                            const project_scope& project) const;

  void forget_detached();

  std::string epoch_;
  detach_handler on_detach_;
  uint64_t published_ = 0;
  std::deque<api_event> kept_;
  size_t kept_bytes_ = 0;
  std::vector<stream> streams_;
};

} // namespace agora::kit
