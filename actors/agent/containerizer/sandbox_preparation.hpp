// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

namespace agora {

/// The preparing phase: makes the sandbox, with its volumes and local files.
void prepare_sandbox(containerizer_ptr self, const container_start& what);

} // namespace agora
