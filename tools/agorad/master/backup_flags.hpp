// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/backups/schedule_settings.hpp"

namespace agora {

class command;

} // namespace agora

namespace agora::backup {

void add_schedule_options(command& cmd, schedule_settings& settings);

/// @param data The log's directory.
/// @returns errc::invalid_config naming the setting.
status check_schedule(const schedule_settings& settings,
                      const std::filesystem::path& data);

} // namespace agora::backup
