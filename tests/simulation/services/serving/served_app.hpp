// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_message.hpp"

#include <chrono>
#include <string>

namespace agora::simulation {

enum class app_kind : uint8_t {
  /// No health check and no constraint.
  plain,
  /// A health check, and GROUP_BY over racks.
  grouped,
  pod,
  numbered,
  resident,
  daemon,
  /// Asks for at most one process.
  single,
  /// Its upgrades go through a canary.
  released,
  /// The same, and it follows its load: `instances` is what that needs.
  elastic,
  /// Sleeps without requests: `instances` is 1 while it gets some.
  sleepy,
};

enum class version_quality : uint8_t {
  good,
  /// Exits before `minReadySeconds`, without ever listening.
  crashes,
  /// Keeps running, and never listens. No health check shows that.
  deaf,
  /// Answers every request with an error, and fails its health check.
  sick,
  /// Passes its health check, and fails 30 % of the requests.
  flaky,
  /// Passes its health check, and answers every request with 404.
  not_found,
};

/// One version of an app or pod that clients use.
struct served_app {
  /// The first share of a canary, which no bad version gets beyond.
  static constexpr unsigned trial_percent = 20;
  /// What one instance of an elastic app should serve.
  static constexpr unsigned requests_per_second = 100;
  static constexpr size_t least_elastic_instances = 2;
  static constexpr std::chrono::seconds sleep_after{20};
  static constexpr int usual_mem = 16;

  app_kind kind = app_kind::plain;
  /// Of a daemon app: the number of agents.
  size_t instances = 0;
  /// From the start of a process until it listens.
  std::chrono::milliseconds warm_up{0};
  uint64_t revision = 0;
  version_quality quality = version_quality::good;
  /// Empty for the host's.
  std::string network = {};
  /// In MiB. Advice changes it without a new revision.
  int mem = usual_mem;

  std::string id() const;

  /// What clients ask for. Bad versions have another name, and their ports in
  /// another order.
  std::string host_name() const;

  /// Each version has its own in `http.paths`; empty if the app has none.
  std::string restricted_path() const;

  bool has_health_check() const {
    return kind != app_kind::plain && kind != app_kind::single;
  }

  bool has_canary() const {
    return kind == app_kind::released || kind == app_kind::elastic;
  }

  /// Whether only its answers to clients show that it is bad.
  bool is_bad_but_healthy() const {
    return quality == version_quality::flaky
           || quality == version_quality::not_found;
  }

  /// Whether the instances of an unreachable agent are replaced elsewhere.
  bool is_movable() const {
    return kind == app_kind::plain || kind == app_kind::grouped
           || kind == app_kind::pod || kind == app_kind::sleepy || has_canary();
  }

  /// How many instances its definition keeps serving in an upgrade.
  size_t upgrade_minimum() const;

  /// The request that deploys it. Its command is its revision.
  http_request deployment() const;
};

} // namespace agora::simulation
