// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/validation/project_reach.hpp"

#include "agora/service/definitions.pb.h"

// The keys by which a valid definition reaches beyond a project. Each function
// returns the first, worded as reach_of() does, or an empty text.

namespace agora::service {

/// Of what runs: an app, a job's task, or one container of a pod.
std::string reach_of_process(const project_scope& project, const App& app,
                             bool in_pod = false);

/// Of its role, its networks, and the apps, jobs and volumes that it names.
std::string reach_of_keys(const project_scope& project, const App& app);

/// Of a list of the ids of apps, groups or jobs.
template <class Ids>
std::string reach_of_ids(const project_scope& project, const Ids& ids) {
  for (const auto& id : ids)
    if (!project.contains_group(id))
      return "a dependency on " + id;
  return {};
}

} // namespace agora::service
