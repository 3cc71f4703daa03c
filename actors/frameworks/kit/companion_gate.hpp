// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/companion_record.hpp"
#include "actors/frameworks/kit/scheduler_api.hpp"

namespace agora::kit {

/// A scheduler's API, extended by the routes and the metrics of its companion.
///
/// While the companion does not exist, an empty machine answers in its place.
/// The first request that would store something creates the companion. Requests
/// then wait here until it is active.
class companion_gate : public scheduler_api {
public:
  static constexpr size_t held_limit = 1024;
  static constexpr size_t held_bytes_limit = size_t{16} << 20;
  static constexpr timestamp hold_timeout = 10'000;

  using delivery = std::function<void(api_request)>;

  /// @param make Creates an empty scheduler of the companion.
  companion_gate(std::string name, scheduler_api& own, companion_record& record,
                 std::function<hosted_scheduler()> make);

  std::vector<api_route> routes() override;
  status prepare_target(http_target& target) const override;
  void publish(std::vector<api_event>&& events) override;
  void keep_streams_alive() override;
  void close_streams() override;

  void set_time(timestamp now) {
    now_ = now;
  }

  /// The companion is active.
  void open(delivery deliver);

  /// The companion has ended. Requests get 503 with `reason`.
  void close(const std::string& reason);

  /// Answers the requests that wait.
  void refuse_held(const http_response& refusal);

  /// Refuses the requests that have waited too long.
  /// @returns those to handle again, as the companion has turned out to be
  /// absent.
  std::vector<api_request> settle();

  std::optional<timestamp> next_deadline() const {
    return held_.empty() ? std::nullopt : std::optional{held_until_};
  }

private:
  void reset_stand_in();
  /// Drops the stand-in's effects, and tells whether they had writes.
  bool discard_commits() const;
  route_result take(size_t route, const api_call& call);
  /// @returns nothing if the request needs the real companion.
  std::optional<route_result> ask_stand_in(size_t route, const api_call& call);
  void hold(api_request waiting);
  std::vector<api_request> take_held();
  route_result add_metrics(route_result own, const api_call& call) const;

  std::string name_;
  scheduler_api& own_;
  companion_record& record_;
  std::function<hosted_scheduler()> make_;
  hosted_scheduler stand_in_;
  std::vector<api_route> stand_in_routes_;
  /// The stand-in's streams, which the companion continues.
  std::vector<api_request> streams_;
  delivery deliver_;
  std::string failure_;
  std::vector<api_request> held_;
  size_t held_bytes_ = 0;
  timestamp held_until_ = 0;
  timestamp now_ = 0;
};

} // namespace agora::kit
