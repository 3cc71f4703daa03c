// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/container_config.hpp"

namespace agora {

/// Splits a task with the VolumeWork VERIFY into two containers: the runner,
/// which has the repository's secret and the network, and its `trial_copy`,
/// which has the app's code and neither of those.
container_start configure_trial(const v1::FrameworkInfo& framework,
                                const v1::ExecutorInfo& executor,
                                const v1::TaskInfo& task,
                                const std::string& agent,
                                const container_id& container,
                                const std::filesystem::path& sandbox);

} // namespace agora
