// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/messaging/address.hpp"

#include <filesystem>

namespace agora::discovery {

/// Writes what a supervised nginx needs into `directory`, in which it runs.
/// @param program Debian's nginx, with its Lua module, or OpenResty's.
/// @returns the path of its control socket, or errc::io_failed.
result<std::filesystem::path>
prepare_nginx_directory(const std::filesystem::path& directory,
                        const std::filesystem::path& program,
                        const node_address& listen);

} // namespace agora::discovery
