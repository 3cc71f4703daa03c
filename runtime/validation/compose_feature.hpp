// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora {

/// An agent lists it if it knows init steps, Docker's defaults, and the health
/// checks' `from_image` and `unhealthy_after`. Older ones would ignore them.
inline constexpr const char* compose_feature = "compose";

/// Likewise for v1::DockerRules, and the shim's commands for files.
inline constexpr const char* docker_rules_feature = "docker-rules";

} // namespace agora
