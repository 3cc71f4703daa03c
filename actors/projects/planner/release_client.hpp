// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/scheduler_api.hpp"

#include <map>

namespace agora::compose {

/// The releases and the settings of one project.
class release_client {
public:
  /// @param group As in "/shop".
  release_client(scheduler_api api, const std::string& group)
    : api_(std::move(api)), route_("/agora/projects" + percent_encode(group)) {
    // nop
  }

  /// {releases, secrets}, newest first.
  result<json_value> list();

  result<json_value> get(uint32_t number);

  /// @param to 0 for the previous release.
  result<json_value> roll_back(uint32_t to, bool dry_run);

  /// @returns errc::conflict unless that release is running.
  result<json_value> cancel(const json_value& number);

  status forget();

  /// The images of its last successful release, by the service's name.
  result<std::map<std::string, std::string>> images();

  /// Its last successful release, as list() has it.
  result<json_value> last_success();

  /// {variables, secrets, shares, branch}.
  result<json_value> variables();

  /// @param changes By name; null removes one.
  status set_variables(const json_value& changes);

  /// @param changes By a secret's name: the projects that may name it.
  status set_shares(const json_value& changes);

  /// @param name Empty: the project takes no pushes.
  status set_branch(const std::string& name);

  /// {release, commit, source, jobs} of its latest release.
  result<json_value> source();

  /// For a command that has changed nothing.
  /// @param age_seconds Since it has begun.
  status set_source(const json_value& release, const json_value& source,
                    double age_seconds);

private:
  scheduler_api api_;
  std::string route_;
};

} // namespace agora::compose
