// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"
#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

// What a change names may be missing. Marathon accepts such a change, and the
// missing thing may come later, so no check refuses it.

/// Warns of paths in `allow` that name no app, pod or group. Jobs and other
/// tenants belong to other schedulers.
void warn_of_missing_clients(const service_change& change,
                             const service_table& table, findings& found);

/// Warns of those, and likewise of dependencies and address lists.
void warn_of_missing_services(const service_change& change,
                              const service_table& table, findings& found);

/// A launch_sample() for each service of a prepared change that is to run,
/// with the job of its canary's `check`.
json_array samples_of_change(const service_change& change,
                             const service_context& context);

/// Warns of each new domain that another app of this scheduler has and keeps.
/// The balancers decide, since only they know all frameworks.
void warn_of_taken_domains(const service_change& change,
                           const service_table& table, findings& found);

} // namespace agora::service
