// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/leader_routes.hpp"

namespace agora::web {

/// Adds /agora/v1/node-runtimes, which finds the nodes of a RuntimeQuery, and
/// asks each one's own route. A tenant gets only its frameworks.
void add_runtime_survey(const leader_routes& leader);

} // namespace agora::web
