// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/site_access.hpp"
#include "actors/web/master_routes.hpp"

#include <stop_token>

namespace agora::web {

/// Who has sent a request, and which scheduler holds its project.
struct request_sender {
  principal_ptr who;
  session::FrameworkSummary scheduler;
  /// In which this master, as the leader, has taken the request.
  uint64_t term = 0;
  /// For each request to the scheduler, with its repeats.
  std::chrono::milliseconds timeout;
  /// Ends each wait.
  std::stop_token stop;
};

/// The cluster for the steps of one request, with its sender's rights: the
/// scheduler gets a ticket. Once this master has ceased to lead, every call
/// fails, so that no step takes that for a small failure, and goes on. The
/// scheduler may know that first; see runtime/contract/leader_term.hpp.
site_access access_for(const master_handles& node, request_sender sender);

} // namespace agora::web
