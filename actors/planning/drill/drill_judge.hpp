// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/planning/drill_worker.pb.h"

#include <set>

namespace agora::planning {

/// The drill of `input.request`. Fails: errc::not_found for an unknown agent,
/// attribute, role or resource.
result<drill::Report> judge_drill(DrillInput input);

/// The doctor's findings on the loss of each zone.
doctor::Diagnosis judge_zones(DrillInput input);

/// Those of the attached agents.
std::set<std::string> zones_in(const session::AgentList& list);

/// "a, b, c and 2 more".
std::string first_names(std::vector<std::string> names);

} // namespace agora::planning
