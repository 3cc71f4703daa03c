// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/source_update.hpp"
#include "runtime/http/http_message.hpp"

namespace agora::discovery {

enum class exchange_kind : uint8_t { snapshot, stream, report };

/// Which request an answer belongs to.
struct exchange_tag {
  exchange_kind kind = exchange_kind::snapshot;
  /// Raised with each new connection; older answers are ignored.
  uint64_t attempt = 0;
};

struct source_request {
  exchange_tag tag;
  http_request request;
  /// For the whole exchange; in a stream, for each silence.
  std::chrono::milliseconds timeout{};
};

/// Follows the catalog of one service framework, and reports to it. No I/O.
///
///     snapshot --> stream --broken--> stream again, at the next scheduler
///        ^-----------+ gap, or another epoch
class source_follower {
public:
  /// @param urls Of the framework's schedulers; at least one.
  /// @param name Of this balancer.
  /// @param framework If set, the name that it must have.
  source_follower(std::vector<std::string> urls, std::string name,
                  std::string framework = {})
    : urls_(std::move(urls)),
      name_(std::move(name)),
      framework_(std::move(framework)) {
    // nop
  }

  /// The requests that are due.
  std::vector<source_request> take_requests(steady_time now);
  steady_time next_deadline() const;

  /// A request has ended; for the stream, that is always a break.
  void take_answer(exchange_tag tag, const result<http_response>& answer,
                   steady_time now);

  /// A part of the stream.
  void take_data(exchange_tag tag, std::string_view data, steady_time now);

  /// Replaces the report that is sent, and repeated.
  void set_report(balancer_report report);

  /// Reads a new snapshot at once.
  void resynchronize(steady_time now);

  /// The framework has one scheduler, which is at `url` now.
  void move_to(std::string url, steady_time now);

  /// What was learned since the last call.
  std::optional<source_update> take_update() {
    return std::exchange(update_, std::nullopt);
  }

  uint64_t attempt() const {
    return attempt_;
  }

  /// Where this balancer is registered.
  std::string registration_url() const;

private:
  const std::string& url() const;
  source_update& update(steady_time now);
  void disconnect(const std::string& why, steady_time now);
  void move_on(const std::string& why, steady_time now);
  void take_snapshot(const std::string& body, steady_time now);
  void take_receipt(const http_response& response, steady_time now);
  bool take_event(std::string_view data, steady_time now);
  steady_time report_due() const;

  std::vector<std::string> urls_;
  std::string name_;
  std::string framework_;
  size_t url_index_ = 0;
  /// The active scheduler, if a standby has redirected to it.
  std::string leader_;
  uint64_t attempt_ = 0;
  /// The snapshot's request or the stream is open.
  bool is_open_ = false;
  bool is_live_ = false;
  /// After a failure, the stream is asked for even without a position. A
  /// standby redirects that at once, but would relay a snapshot's request to an
  /// active scheduler that may be frozen.
  bool seeks_scheduler_ = false;
  /// When a stream that has not begun is given up.
  steady_time begin_by_ = steady_time::max();
  /// In a row. Each doubles the time that the next snapshot may take.
  int snapshot_timeouts_ = 0;
  steady_time retry_at_;
  std::chrono::milliseconds pause_{0};
  /// Empty until there is a snapshot to resume from.
  stream_position position_;
  std::string unread_;
  std::optional<source_update> update_;

  std::optional<balancer_report> report_;
  /// The findings that the scheduler has, or is being sent.
  std::shared_ptr<const catalog::Findings> sent_findings_;
  /// Not sent yet. A break drops them, or they would count for a later time.
  std::vector<catalog::TrafficSample> traffic_;
  bool report_has_changed_ = false;
  bool report_in_flight_ = false;
  steady_time reported_at_;
};

/// Whether a secure cluster's discovery may send a request to a URL that a
/// tenant chose. With TLS, only a server of the cluster receives it, and
/// without '?' or '#' its path ends as the follower wrote it.
bool is_safe_tenant_url(std::string_view url);

} // namespace agora::discovery
