// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/scheduler_api.hpp"
#include "actors/frameworks/service/deployment/purge_watch.hpp"

namespace agora::service {

/// What only the process around a scheduler can ask the masters.
struct master_queries {
  /// Gives the body of /agora/hosts, or nothing while it is unknown.
  std::function<std::string()> hosts = {};
  /// Answers with the obstacles of a dry run's plan, from another thread.
  std::function<void(json_value plan, http_reply_ptr)> obstacles = {};
  purge_watch::retained_source retained = {};
};

} // namespace agora::service
