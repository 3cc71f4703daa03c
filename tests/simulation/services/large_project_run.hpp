// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/seeds/seed_program.hpp"

namespace agora::simulation {

/// The profile "large-projects": releases and rollbacks that need a journal,
/// with a crash in the middle of each.
seeds::seed_result run_large_projects(const seeds::seed_order& order);

} // namespace agora::simulation
