// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-shim/launch_plan.hpp"

#include <functional>

namespace agora::shim {

/// Runs `body` in a child in `cgroups`, and returns when the child has
/// executed a program or exited. Returns -1 with errno if there is no child.
///
/// With `shares_memory`, as after vfork, `body` must not allocate, and must
/// change nothing but `failure`.
pid_t run_in_child(const std::vector<cgroup_spec>& cgroups, bool shares_memory,
                   start_failure& failure, const std::function<void()>& body);

} // namespace agora::shim
