// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/compose_translation.hpp"
#include "tools/agora/commands/compose/request_client.hpp"
#include "tools/agora/commands/site/site_cluster.hpp"

#include "agora/compose/requests.pb.h"

namespace agora::compose {

/// One command's request. The leader decides, and the sender prints its events
/// and answers its questions about the project's files.
struct project_sender {
  /// Fills in what all requests have.
  project_sender(const tool_settings& tool, const app_settings& app,
                 ProjectRequest::Action action, std::string project_name);

  /// Sends `request`, and returns once the leader has done its part.
  /// @param answer Gets each question but `confirm`.
  result<Outcome>
  send(const std::function<status(const Question&, Answer&)>& answer);

  /// While it answers a question: fails if the request has been cancelled.
  status check_open() {
    return client_ ? client_->check_open() : status{};
  }

  /// The role of the project's secrets and images.
  [[nodiscard]] const std::string& role() const {
    return jobs.role();
  }

  site_cluster cluster;
  const app_settings& settings = cluster.app;
  const std::string name;
  const std::string group = group_of(name);
  ProjectRequest request;
  /// Of the request; empty for a random one.
  std::string id;
  /// When the command has begun to read the files.
  std::chrono::steady_clock::time_point read_at
    = std::chrono::steady_clock::now();

  /// These three are as the leader has last sent them.
  translation_options options;
  JobScope jobs;
  std::optional<Plan> plan;

private:
  status confirm(const Question::Confirm& asked);
  status print(const Event& event);
  [[nodiscard]] status print_plan(const Plan& shown) const;

  std::optional<request_client> client_;
  /// A new leader tells the same again.
  std::set<std::string> printed_;
};

/// The list `changes` of a plan.
json_value changes_of(const std::optional<Plan>& plan);

status write_json(const json_value& answer);

} // namespace agora::compose
