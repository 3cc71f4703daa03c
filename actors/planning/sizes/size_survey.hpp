// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/cluster_access.hpp"
#include "actors/planning/sizes/size_planner.hpp"

#include "agora/planning/requests.pb.h"

namespace agora::planning {

/// Advises a size for each app and measured job that the request names. The
/// row that frees the most memory comes first.
/// Fails: errc::invalid_config for a bad field, errc::not_found for the id.
result<std::vector<advice_row>> advise_sizes(const cluster_access& cluster,
                                             const AdviceRequest& asked);

/// Whether `rows` are the advice for the one app `id`.
inline bool names_app(const std::vector<advice_row>& rows,
                      const std::string& id) {
  return rows.size() == 1 && rows[0].id == id && !rows[0].is_job;
}

Advice describe_advice(const std::vector<advice_row>& rows);

} // namespace agora::planning
