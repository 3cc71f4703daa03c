// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/key_mirror.hpp"
#include "actors/discovery/nginx/nginx_directory.hpp"
#include "actors/discovery/output.hpp"

namespace agora::discovery {

class certificate_follower;

/// The entries of a pool in the shared dictionary; see agora_balancer.lua.
key_values nginx_keys_of(const pool& which);

/// Pushes routes to the Lua balancer, and again whenever nginx has restarted.
/// It reloads an adopted nginx that runs with other files.
/// @param daemon Null for an nginx that something else runs.
/// @param follower Brings the HTTP-01 challenges; may be null.
std::unique_ptr<output>
make_nginx_output(nginx_site site, std::unique_ptr<proxy_process> daemon,
                  std::shared_ptr<certificate_follower> follower);

} // namespace agora::discovery
