// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "actors/frameworks/service/state/service_table.hpp"

namespace agora::service {

/// Carries the edit from `present` to `next` over to the version that a
/// rollback returns to. That may be automatic, and must not open what was
/// closed meanwhile.
void keep_new_access_rules(const App& present, const App& next, App& original);

/// Refuses an edit that the old version cannot take, and warns if it would
/// leave that with no address.
/// @pre `next` is stamped.
void check_access_edit(const service_entry& service, const Spec& next,
                       findings& found);

} // namespace agora::service
