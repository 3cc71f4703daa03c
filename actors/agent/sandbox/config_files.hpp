// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent_messages.hpp"
#include "runtime/base/result.hpp"

namespace agora {

/// Replaces each file atomically, with the rights of the sandbox's owner, and
/// leaves those alone that are current. It follows no link.
/// @pre check_sandbox_files has passed.
/// @returns errc::io_failed, naming the file; those before it are written.
status write_config_files(const sandbox_write& what);

} // namespace agora
