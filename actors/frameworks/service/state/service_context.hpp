// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/api_event.hpp"
#include "actors/frameworks/service/framework_key.hpp"
#include "actors/frameworks/service/state/service_table.hpp"
#include "runtime/json/json_value.hpp"

#include <functional>
#include <random>

namespace agora::service {

/// What the parts of one active scheduler share.
struct service_context {
  explicit service_context(uint64_t seed, service_scope scope = {});
  service_context(const service_context&) = delete;
  service_context& operator=(const service_context&) = delete;

  std::string new_uuid();

  /// Queues an event; see kit::emit.
  void publish(const event_kind& kind, json_object fields,
               const std::string& message = {},
               kit::event_details details = {});

  kit::commit_queue commits;
  service_table table{commits};
  /// Of the input that is being handled.
  timestamp now = 0;
  /// The services whose instances must be compared with their spec again.
  std::set<std::string> changed;
  std::mt19937_64 random;
  std::string framework_id;
  /// HOST:PORT[,HOST:PORT...], for the schedulers of its children. Masters come
  /// and go without an event for the scheduler, so each use asks anew.
  std::function<std::string()> masters = [] {
    return std::string{};
  };
  /// The leading master's; empty if it has no fault domain.
  std::string home_region;
  /// How long a kill waits for the balancers, at most.
  timestamp drain_timeout = default_drain_timeout.count();
};

} // namespace agora::service
