// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/shard/shard_machine.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/security/access_guard.hpp"
#include "runtime/security/client_credentials.hpp"

namespace agora::shards {

/// What runtime/contract/actor_members.hpp tells a user's program.
struct member_settings {
  shard_settings shard;
  uint32_t instance = 0;
  /// See Standing.
  std::vector<std::string> layout;
  /// Addresses of some members' HTTP ports, with commas.
  std::string http_addresses;
  std::string listen_host;
  uint16_t peer_port = 0;
  uint16_t http_port = 0;
  uint16_t status_port = 0;
  std::string data;
  /// These are empty or null on a cluster without security.
  std::string token;
  std::string ca;
  credentials_ptr credentials;
};

/// @returns errc::invalid_config.
result<member_settings> read_member_settings();

/// What a worker's handlers may allocate; 0 for no limit.
size_t read_worker_memory();

/// Admits members by their certificates, and callers by the token. It needs no
/// master, so calls go on while those are down. Null without security.
guard_ptr make_member_guard(const member_settings& settings);

} // namespace agora::shards
