// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-shim/launch_plan.hpp"

namespace agora::shim {

/// Runs the hooks of one stage in order, in the caller's namespaces, with the
/// OCI state as their input. Stops at the first that fails or times out.
bool run_hooks(const launch_plan& plan, hook_spec::stage when,
               start_failure& failure);

/// Writes the bundle's config.json, from which hooks learn the container's
/// root.
bool write_hook_bundle(const isolation_spec& spec, start_failure& failure);

} // namespace agora::shim
