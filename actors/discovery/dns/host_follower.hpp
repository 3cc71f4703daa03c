// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/dns/name_table.hpp"
#include "actors/discovery/scheduler_urls.hpp"
#include "runtime/json/json_value.hpp"

#include <condition_variable>
#include <mutex>
#include <thread>

namespace agora::discovery {

/// Polls a service framework's /agora/hosts, and makes the records of Mesos-DNS
/// for masters, agents and frameworks. While no scheduler answers, the last
/// records stay.
class host_follower {
public:
  /// Both functions are called on the follower's threads.
  struct options {
    scheduler_urls_ptr urls;
    std::function<bool(const std::string& tenant)> is_served;
    std::function<void(host_kind, const host_records&)> put;
  };

  explicit host_follower(options with);

private:
  void poll(const std::stop_token& stop);
  void resolve(host_kind kind, const std::stop_token& stop);

  options options_;
  std::mutex mutex_;
  std::condition_variable_any fetched_;
  std::shared_ptr<const json_value> hosts_;
  /// One polls, and each kind has another, so that the slow lookup of a
  /// framework's host cannot delay a new leader. Last: they use the others.
  std::vector<std::jthread> threads_;
};

} // namespace agora::discovery
