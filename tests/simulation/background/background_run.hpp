// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/seeds/seed_program.hpp"

namespace agora::simulation {

/// The masters' notifiers and backups, through failovers and failing disks,
/// receivers and repositories.
seeds::seed_result run_background(const seeds::seed_order& order);

/// The leader's and the roots' parts of automatic HTTPS, through failovers at
/// the time of a renewal.
seeds::seed_result run_certificates(const seeds::seed_order& order);

} // namespace agora::simulation
