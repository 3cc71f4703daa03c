// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/command_line.hpp"

namespace agora::load {

/// Declares `agora-load history`.
void add_history_run(command_line& line);

} // namespace agora::load
