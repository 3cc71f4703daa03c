// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/client/cluster_client.hpp"

#include "agora/history/queries.pb.h"

namespace agora {

/// Joins pages until they have `query.limit` items, or the last has come.
result<history::Answer> ask_history(cluster_client& cluster,
                                    history::Query query);

/// The newest task with this id of each framework, as the history has it.
/// @param framework Empty for any.
result<session::TaskList> recorded_tasks(cluster_client& cluster,
                                         const std::string& framework,
                                         const std::string& task);

} // namespace agora
