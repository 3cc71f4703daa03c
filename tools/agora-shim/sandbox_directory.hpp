// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-shim/launch_plan.hpp"

namespace agora::shim {

/// Makes the sandbox and its parents, and gives the sandbox to the task's user.
bool make_sandbox(const spec_view& spec, start_failure& failure);

} // namespace agora::shim
