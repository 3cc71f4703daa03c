// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/key_mirror.hpp"
#include "actors/discovery/output.hpp"

#include <filesystem>

namespace agora::discovery {

/// The entries of a pool in the shared dictionary; see agora_balancer.lua.
key_values nginx_keys_of(const pool& which);

/// Pushes routes to the Lua balancer behind the Unix socket `control`, and
/// again whenever nginx has restarted.
/// @param daemon Null for an nginx that something else runs.
std::unique_ptr<output>
make_nginx_output(std::filesystem::path control,
                  std::unique_ptr<proxy_process> daemon);

} // namespace agora::discovery
