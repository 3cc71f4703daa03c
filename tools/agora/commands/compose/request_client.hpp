// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/site/site_cluster.hpp"

#include "agora/compose/requests.pb.h"

#include <atomic>
#include <mutex>
#include <stop_token>

namespace agora::compose {

/// Sends one request to the leader, and follows its events. After a failover,
/// it sends the request to the new leader. SIGINT, SIGTERM and SIGHUP cancel
/// the request before they end the process.
class request_client {
public:
  /// Gets each event but the last. It answers a question, and an error ends the
  /// request.
  using event_handler = std::function<status(const Event&, Answer&)>;

  /// @param request A handler may add to it, for the next leader.
  /// @param id Empty for a random one.
  request_client(site_cluster& cluster, ProjectRequest& request,
                 std::string id);

  /// @returns errc::unreachable if no master has led for --timeout.
  result<Outcome> run(const event_handler& handle);

  /// For a handler that is about to change something.
  /// @returns errc::conflict if the request has been cancelled.
  status check_open();

  /// While it is held, no signal ends the request. So a job that is started
  /// under it cannot be left behind.
  static std::mutex& signal_lock();

private:
  void show_presence(const std::stop_token& stop);
  void keep_lease(const std::stop_token& stop);
  result<RequestView> take_turn(Turn& turn);
  Answer answer_to(const Event& event, const event_handler& handle);

  site_cluster& cluster_;
  ProjectRequest& request_;
  std::string key_;
  std::string path_;
  /// Of the leader, with `path_`; empty while it is not known.
  std::string url_;
  /// Of the last leader that was known.
  std::string origin_;
  /// A laptop's steady clock stands still while it sleeps.
  std::chrono::system_clock::time_point began_
    = std::chrono::system_clock::now();
  /// The leader has given it up, so no other leader may get it.
  std::atomic<bool> is_given_up_ = false;
};

/// The path of the requests of a project, by its group.
std::string requests_path(const std::string& group);

/// Sends a request whose target is a path to the leader's HTTP port, and
/// returns the body of a 200.
result<std::string> ask_leader(site_cluster& cluster, http_request request);

/// For a request: the name of the framework that --services means.
result<std::string> services_name(const site_cluster& cluster);

} // namespace agora::compose
