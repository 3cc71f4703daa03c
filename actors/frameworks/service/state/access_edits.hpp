// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_table.hpp"

namespace agora::service {

/// Carries the edit from `present` to `next` over to the version that a
/// rollback returns to. That may be automatic, and must not open what was
/// closed meanwhile.
void keep_new_access_rules(const App& present, const App& next, App& original);

} // namespace agora::service
