// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/member/member_settings.hpp"

namespace agora::shards {

/// Runs a member with its worker and its three ports, until SIGTERM.
/// @returns the exit code.
int serve_member(const member_settings& settings);

} // namespace agora::shards
