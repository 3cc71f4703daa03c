// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

namespace agora {

/// Tries each kernel feature that launching tasks and reading sandboxes need.
/// @returns errc::launch_failed, naming all that are missing or filtered out.
status check_kernel_features();

} // namespace agora
