// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/simulation/services/requests/model_sender.hpp"

namespace agora::simulation {

/// What the masters hold for the project besides its tasks.
struct shop_holdings {
  std::set<std::string> volumes;
  /// With their versions.
  std::set<std::string> secrets;
};

/// Plays the processes of shop_sources. It judges by those, by the masters' log
/// and by what the schedulers have stored, and never by a request's events. The
/// calls that are not const block.
class shop_checker {
public:
  explicit shop_checker(request_links& links) : links_(links) {
    // nop
  }

  task_behavior behavior_of(const launch_spec& launch);

  void add(const shop_sources& sources) {
    sources_[sources.version] = sources;
  }

  [[nodiscard]] shop_holdings holdings() const;

  /// Reads the releases again, and checks their order and their volumes.
  void read_releases();

  /// The release that was made for that request, as last read; 0 for none.
  [[nodiscard]] uint32_t release_of(const std::string& request) const;

  /// Empty if the latest release has succeeded, and all apps and jobs are its.
  std::string differences();

  /// Empty if the project has no app, no job and no process.
  std::string remains();

  /// The ids of the jobs that a request has left behind.
  std::string jobs_of(const std::string& request);

  /// Kills all instances, so that their successors need volumes and secrets.
  void kill_instances() const;

  /// The user has asked for the deletion of the project's data.
  void give_up_volumes();

  [[nodiscard]] size_t served() const {
    return served_.size();
  }

private:
  struct process {
    std::string verb;
    std::string version;
  };

  [[nodiscard]] std::set<std::string> running(const std::string& verb) const;
  void check_start(const std::string& task, const process& started,
                   const std::string& password);
  site_objects definitions();

  request_links& links_;
  /// By version.
  std::map<std::string, shop_sources> sources_;
  /// By task.
  std::map<std::string, process> processes_;
  /// By version: the task of its migration.
  std::map<std::string, std::string> migrations_;
  std::set<std::string> served_;
  std::string last_report_;
  /// The volumes that a release or a process has had.
  std::set<std::string> needed_;
  /// The volumes of releases up to this version may be deleted.
  uint64_t given_up_ = 0;
  /// The newest first.
  json_array releases_;
};

} // namespace agora::simulation
