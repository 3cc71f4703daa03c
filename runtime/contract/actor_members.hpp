// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

// Between the operator agora-actors, the admin tool and users' programs of
// durable actors. Those outlive releases of Agora, so this only ever grows.
//
// A program takes one of these commands, and its settings from variables:
//
//   serve                                 runs a member
//   check SHARD...                        fails if it would misread their data
//   call ACTOR MESSAGE JSON KEY           KEY may be empty
//   show ACTOR
//   letters list|retry|drop ACTOR         ACTOR may be empty
//   backup, restore                       by standard output and input
//   url, ca

namespace agora::actor_members {

inline constexpr const char* operator_name = "agora-actors";

/// Lines of "http ADDRESSES", and then of "shard ADDRESSES" for each shard.
/// Without this variable, they are in the sandbox's layout_file.
inline constexpr const char* layout_variable = "ACTORS_LAYOUT";
inline constexpr const char* layout_file = "layout";
inline constexpr const char* shard_variable = "ACTORS_SHARD";
/// The ids of the shards' logs, with commas. Unset during the founding.
inline constexpr const char* logs_variable = "ACTORS_LOGS";
/// Of the volume, in MiB.
inline constexpr const char* size_variable = "ACTORS_SIZE";
/// The members' secret, from which their CA follows, and the callers'.
inline constexpr const char* key_variable = "ACTORS_KEY";
inline constexpr const char* token_variable = "ACTORS_TOKEN";
/// The app's name on the cluster network, where it has the ports below. Without
/// it, a member listens on HOST, at PORT0 to PORT2.
inline constexpr const char* name_variable = "ACTORS_NAME";

inline constexpr uint16_t peer_port = 7000;
inline constexpr uint16_t http_port = 7001;
/// Plain HTTP, with /ready and /status. It changes nothing, and shows no data.
inline constexpr uint16_t status_port = 7002;

/// In the sandbox.
inline constexpr const char* volume_path = "data";

/// In a member's working directory: a link to the program that it runs.
inline constexpr const char* program_link = "./program";

/// Of a member's `mem`, in MiB. Its worker gets the rest.
inline constexpr uint32_t keeper_mem = 384;

inline constexpr uint32_t shards_limit = 16;

} // namespace agora::actor_members
