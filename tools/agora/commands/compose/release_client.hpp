// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/client/services_client.hpp"

#include <map>

namespace agora::compose {

/// Reads and follows the releases of one project.
class release_client {
public:
  using deadline = std::chrono::steady_clock::time_point;

  /// @param group As in "/shop".
  release_client(services_client api, const std::string& group)
    : api_(std::move(api)), route_("/agora/projects" + percent_encode(group)) {
    // nop
  }

  /// {releases, secrets}, newest first.
  result<json_value> list();

  result<json_value> get(uint32_t number);

  /// @param to 0 for the previous release.
  result<json_value> roll_back(uint32_t to, bool dry_run);

  status forget();

  /// Waits until the release has ended, or only until its one-time jobs are
  /// deployed. At the deadline, it returns the release as it is.
  result<json_value> await(uint32_t number, deadline until,
                           bool only_early_jobs = false);

  /// Follows the rollback of a release that has not succeeded, if it has one,
  /// and says on standard error what runs.
  /// @param seen What the caller has seen fail; may be empty.
  status explain_failure(const json_value& release, const status& seen,
                         std::chrono::milliseconds timeout);

  /// The images of its last successful release, by the service's name.
  result<std::map<std::string, std::string>> images();

  /// Its last successful release, as list() has it.
  result<json_value> last_success();

  /// {variables, secrets, shares}.
  result<json_value> variables();

  /// @param changes By name; null removes one.
  status set_variables(const json_value& changes);

  /// @param changes By a secret's name: the projects that may name it.
  status set_shares(const json_value& changes);

  /// {release, commit, source, jobs} of its latest release.
  result<json_value> source();

  status set_source(const json_value& release, const json_value& source);

private:
  services_client api_;
  std::string route_;
};

/// One line for each app and job in a release's `runs`.
std::string runs_view(const json_value& release);

/// A warning for each bind whose files a rollback does not return.
std::string unreturned_view(const json_value& release);

} // namespace agora::compose
