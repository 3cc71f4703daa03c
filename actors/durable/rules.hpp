// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/shards/stored.pb.h"

#include <chrono>
#include <string>
#include <string_view>

// What callers, keepers and workers agree on.

namespace agora::shards {

/// Of a state, a message and a reply. Each turn writes its whole state.
inline constexpr size_t message_bytes = size_t{256} << 10;
inline constexpr size_t key_bytes = 256;
/// Of the letters of one turn.
inline constexpr size_t turn_letters_limit = 1'000;
inline constexpr size_t turn_letter_bytes = size_t{1} << 20;
inline constexpr std::chrono::seconds turn_timeout{5};
/// A repeat within this time finds its receipt.
inline constexpr std::chrono::minutes receipt_life{10};
/// Then a call that has not had its turn is refused. Its receipt is looked up
/// only at its turn, and so is kept this much longer.
inline constexpr std::chrono::minutes longest_wait{1};
/// The first byte of a call's id. It keeps users' keys and callers' ids apart.
inline constexpr char user_id_mark = 'k';
inline constexpr char generated_id_mark = 'g';
/// Bodies of sessions, entries and pages are closed at this size.
inline constexpr size_t part_bytes = size_t{1} << 20;
/// Of Counters and BackupPart.
inline constexpr uint32_t stored_format = 1;

/// "account" of account/42.
std::string_view type_of(std::string_view actor);

/// @returns errc::invalid_argument unless it is TYPE/KEY.
status check_actor_name(std::string_view actor);

/// @returns errc::too_large beyond message_bytes.
status check_size(std::string_view what, size_t bytes);

/// Stored actors lie where this says, so it never changes.
uint32_t shard_of(std::string_view actor, size_t shards);

Answer answer_with(const status& failure);
Answer answer_with(const google::protobuf::Message& body);
status failure_of(const Answer& answer);

} // namespace agora::shards
