// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

#include "agora/planning/uploads.pb.h"

#include <filesystem>
#include <mutex>
#include <set>

namespace agora::web {

/// A confined child of the master. It reads what a client has sent, and sends
/// the leader the same request as the admin tool, with that client's token.
struct sender_process {
  /// Has the entries of project_uploads.hpp.
  std::filesystem::path directory;
  std::vector<std::string> variables;
  std::stop_token stop;

  /// Blocks until the child has ended. Its `output` then has the reason of a
  /// failure.
  /// @param meanwhile Called ten times a second.
  /// @returns whether it has succeeded.
  [[nodiscard]] bool run(const planning::ProjectUpload& wish,
                         const std::function<void()>& meanwhile = {}) const;

  [[nodiscard]] std::string tail_of_output() const;
};

/// Runs each upload and push as a job, which goes on if its client leaves.
class sender_pool {
public:
  using job = std::function<http_response(const sender_process&)>;

  /// @param directory For the jobs in progress. It is emptied.
  sender_pool(master_handles node, std::filesystem::path directory);

  /// Sends what `work` returns, unless that is answered().
  answer start(const exchange& asked, job work);

private:
  static constexpr size_t jobs_limit = 8;

  master_handles node_;
  std::filesystem::path directory_;
  std::mutex mutex_;
  uint64_t count_ = 0;
  /// Of the running jobs.
  std::multiset<std::string> owners_;
  /// Last: its jobs use the others.
  job_lane lane_{"uploads", {.threads = jobs_limit, .grace = {}}};
};

} // namespace agora::web
