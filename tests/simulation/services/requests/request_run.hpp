// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/seeds/seed_program.hpp"

namespace agora::simulation {

/// The profile "requests": `up` and `down` through the leader's real steps,
/// with faults between any two of their calls.
seeds::seed_result run_requests(const seeds::seed_order& order);

} // namespace agora::simulation
