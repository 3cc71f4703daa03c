// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/isolation_spec.hpp"

namespace agora::shim {

/// Mounts an empty tmpfs. False with errno.
bool cover_directory(const char* path);

/// Makes the mounts of the kinds `cover_disk` and `cover_cached`, within a
/// second for all. A disk that hangs or has failed must not stop every task;
/// the agent covers it when it returns.
void cover_disks(const isolation_spec& spec);

} // namespace agora::shim
