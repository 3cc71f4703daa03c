// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/command_line.hpp"
#include "tools/agora/output/console.hpp"

namespace agora::doctor {

void add_doctor_command(command& line, const tool_settings& tool);

} // namespace agora::doctor
