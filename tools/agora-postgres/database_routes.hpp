// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "project_handler.hpp"

namespace postgres {

/// The operator. The program and its tests both run this.
framework operator_framework(command_starter start = {});

} // namespace postgres
