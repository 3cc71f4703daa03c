// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"

#include "agora/session/sharing.pb.h"

#include <string>

namespace agora {

/// Which roles gain and lose if `role` gets `config`. A role's part is what it
/// gets of each resource when every role with a framework, a weight or a quota
/// wants all that it can have.
session::Forecast forecast_role_change(const cluster_state& state,
                                       const std::string& role,
                                       const role_config& config);

} // namespace agora
