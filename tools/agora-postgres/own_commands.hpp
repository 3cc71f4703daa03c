// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "project_handler.hpp"

namespace postgres {

/// The operator's command_starter: a child process with the token for its apps.
running_command start_own_command(const std::vector<std::string>& words);

} // namespace postgres
