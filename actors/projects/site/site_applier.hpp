// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/site_access.hpp"

namespace agora {

/// Makes the changes of a plan, and adds to its `deployments`. It waits only
/// for the schedulers and the dependencies that a request needs. A tenant whose
/// scheduler fails is added to `skipped`. After a failure, a new plan has what
/// is left.
status carry_out(site_plan& plan, const site_access& cluster);

/// Sends the apps of `batch`, which may be none, as a project's release.
/// @param release The key of that name in POST /agora/site.
/// @returns the release's number.
result<uint32_t> send_release(site_plan& plan, const site_access& cluster,
                              const std::string& tenant,
                              const site_batch& batch, json_value release);

/// Whether `tenant` is within one that the plan leaves out.
bool is_skipped(const site_plan& plan, const std::string& tenant);

} // namespace agora
