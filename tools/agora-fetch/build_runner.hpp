// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora {

/// `agora-fetch build`: prepares a builder's container for one build, and
/// becomes agora-buildkit.
/// @returns the exit code if that fails.
int run_build();

} // namespace agora
