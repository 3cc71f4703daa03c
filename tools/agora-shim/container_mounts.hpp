// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-shim/launch_plan.hpp"

namespace agora::shim {

/// Gives the calling process's new mount namespace its root and its mounts.
/// @param users The container's user namespace, or -1.
bool set_up_mounts(const launch_plan& plan, int users, start_failure& failure);

/// A container with hooks still has the host's root after `set_up_mounts`. This
/// leaves it, and makes any container's root read-only if that is wanted.
bool seal_root(const isolation_spec& spec, start_failure& failure);

/// Covers init's /proc with one of this process's pid namespace, which gets the
/// same masks. False with errno.
bool mount_own_proc(const isolation_spec& spec);

} // namespace agora::shim
