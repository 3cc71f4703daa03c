// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/fetch_protocol.hpp"

namespace agora {

/// Brings an image into the agent's cache with skopeo and umoci, and leases it.
/// Whatever fails, or kills this process, leaves the cache as it was.
status pull_image(const pull_plan& plan);

} // namespace agora
