// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/session/containers.pb.h"

#include <string>

namespace agora {

/// What an operator can do about the reason that an agent gives for a missing
/// feature.
std::string remedy_for(const std::string& reason);

/// A line for each feature, and then each reason once, with its remedy.
std::string feature_report(const session::IsolationSupport& support);

} // namespace agora
