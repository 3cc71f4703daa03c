// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/service/definitions.pb.h"

// Reads the keys `http` and `publish` of an app.

namespace agora::service {

/// Refuses access rules that reading would drop, because they are misplaced or
/// blank. Puts an image with published ports on the bridge, as `port` does.
void prepare_balancer_keys(json_value& definition, const std::string& path,
                           findings& found);

/// Adds the container's ports that only `publish` names, and checks both keys.
void complete_balancer_keys(App& app, const std::string& path, findings& found);

} // namespace agora::service
