// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/cluster_access.hpp"
#include "actors/web/master_routes.hpp"

#include <stop_token>

namespace agora::web {

/// Who plans, and for which scheduler's apps.
struct planning_caller {
  bool is_secure = false;
  /// That which its token is limited to; empty for the cluster.
  std::string role = {};
  /// These two choose the scheduler `apps`, as in AdviceRequest.
  std::string tenant = {};
  std::string services = {};
  /// Ends the wait for a scheduler.
  std::stop_token stop = {};
};

/// The cluster with the rights of the reader's principal: schedulers get its
/// tickets. After 10 s or 64 MiB of their answers, no further one is asked.
/// `reader` must outlive the result.
planning::cluster_access access_for(master_reader& reader,
                                    planning_caller caller);

} // namespace agora::web
