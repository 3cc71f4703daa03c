// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/seeds/seed_program.hpp"

namespace agora::simulation {

/// The masters' notifiers and backups, through failovers and failing disks,
/// receivers and repositories.
seeds::seed_result run_background(const seeds::seed_order& order);

} // namespace agora::simulation
