// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"

namespace agora::service {

/// Gives a definition with `autoscale` the count that its app has now, within
/// the new bounds. A count of 0 suspends the app, and one that `change` scales
/// to must lie within the bounds.
void keep_autoscaled_count(Spec& spec, const service_change& change,
                           const service_table& table, findings& found);

} // namespace agora::service
