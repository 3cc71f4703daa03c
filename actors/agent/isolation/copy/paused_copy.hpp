// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/volume_copy.hpp"
#include "runtime/isolation/cgroups.hpp"

namespace agora {

/// See container_host::plan_copy.
/// @param guard_program As for run_while_paused.
std::shared_ptr<volume_copy>
make_paused_copy(const std::filesystem::path& work_dir,
                 const container_start& runner, const cgroups& groups,
                 double headroom, const std::string& guard_program);

void thaw_container(const cgroups& groups, const container_id& container);

} // namespace agora
