// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/setup/setup_request.hpp"

namespace agora::setup {

/// Says if tasks' ports stay open, and which commands the machine's own
/// firewall needs.
void advise_on_firewall(const machine& own);

} // namespace agora::setup
