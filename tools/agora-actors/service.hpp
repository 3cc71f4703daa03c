// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/durable/scheduler.hpp"

namespace agora::actors_operator {

/// What is stored of one service of durable actors.
struct service {
  /// Such as "/bank". Its apps lie in that group.
  std::string id;
  /// `shards`, `members`, `cpus`, `mem`, `size` and `replaceAfterSeconds`.
  json_value wanted = json_object{};
  /// It has secrets, and is on the cluster network.
  bool is_secure = false;
  /// What the members run: a `path`, and an `image` or a `user`.
  json_value program = {};
  /// The one that a job checks against the stored schemas, or null.
  json_value candidate = {};
  /// The one to return to until all members run `program`, or null.
  json_value former = {};
  /// The ids of its shards' logs. Members get them once they are founded, and
  /// never found one again. So empty volumes cannot pass for an empty service.
  std::vector<std::string> logs = {};
  /// The founding waits until the admin tool has loaded a backup.
  bool awaits_restore = false;
  /// The logs that get the backup. A lost volume would be founded again, empty.
  std::vector<std::string> loading_logs = {};
  /// Counts the programs that were given.
  int64_t release = 0;
  /// Why the last one was not taken.
  std::string refusal = {};

  uint32_t shards() const;
  uint32_t members() const;
  std::string app_id(uint32_t shard) const;

  std::string check_id() const {
    return id + "/check";
  }

  std::string secret(const char* name) const {
    return id.substr(1) + '/' + name;
  }

  json_value to_record() const;

  /// @returns errc::store_corrupt.
  static result<service> from_record(const std::string& text);

  // service_definitions.cpp
  json_value app(uint32_t shard) const;
  /// @param apps By shard.
  json_value check_job(const std::vector<durable::owned_report>& apps) const;
};

/// Whether a shard is known to lack a majority.
bool is_down(const durable::owned_report& app);

/// `before` with the settings of a request.
/// @returns errc::invalid_argument, naming the key.
result<json_value> changed_settings(const json_value& before,
                                    const json_value& request);

/// @returns errc::invalid_argument.
result<json_value> program_of(const json_value& request);

} // namespace agora::actors_operator
