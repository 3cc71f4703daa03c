// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/fetch_protocol.hpp"

#include <optional>
#include <string>

namespace agora {

/// Brings an image into the agent's cache with skopeo and umoci, and leases it.
/// Whatever fails, or kills this process, leaves the cache as it was.
/// @param login The contents of the task's secret, if it has one.
/// @param stacks_layers Whether the agent can run a stacked image.
status pull_image(const pull_plan& plan,
                  const std::optional<std::string>& login, bool stacks_layers);

} // namespace agora
