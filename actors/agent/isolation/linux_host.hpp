// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/agent_options.hpp"
#include "actors/agent/isolation/isolation_settings.hpp"
#include "actors/container/container_host.hpp"

#include <memory>

namespace agora {

/// Probes what this machine allows. What it lacks is in `support`, not an
/// error.
/// @returns errc::invalid_config.
result<std::shared_ptr<container_host>>
make_linux_host(const isolation_settings& settings,
                const std::filesystem::path& work_dir,
                const fetcher_settings& fetcher);

} // namespace agora
