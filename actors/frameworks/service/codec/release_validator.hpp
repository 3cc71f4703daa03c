// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"

#include "agora/service/definitions.pb.h"

namespace agora::service {

/// Checks the keys `canary` and `autoscale`, and that the app can honour them.
void validate_release_keys(const App& app, const std::string& path,
                           findings& found);

} // namespace agora::service
