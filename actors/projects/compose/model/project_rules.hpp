// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/node.hpp"

namespace agora::compose::reader {

/// Applies the rules that span several keys to a completed and named `project`:
/// selects the services of `profiles`, adds what their keys imply, reads their
/// env files, checks their references, and drops unused resources.
/// @returns the names of the inactive services.
std::vector<std::string> resolve(node& project,
                                 const std::vector<std::string>& profiles,
                                 const scope& in);

} // namespace agora::compose::reader
