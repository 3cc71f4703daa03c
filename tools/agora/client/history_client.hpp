// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/client/planning_access.hpp"

#include "agora/history/queries.pb.h"

namespace agora {

using planning::read_history_pages;

/// Joins those pages, for a short answer.
result<history::Answer> ask_history(cluster_client& cluster,
                                    history::Query query);

/// The newest task with this id of each framework, as the history has it.
/// @param framework Empty for any.
result<session::TaskList> recorded_tasks(cluster_client& cluster,
                                         const std::string& framework,
                                         const std::string& task);

/// Adds the latest ended tasks of an app, a job or a group that `list` lacks.
/// A cluster may have no history, so a failure is ignored.
void add_ended_tasks(cluster_client& cluster, const std::string& path,
                     int64_t since_ns, session::TaskList& list);

} // namespace agora
