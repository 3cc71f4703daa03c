// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

// The keys of a shard's state. Numbers have eight bytes, most significant
// first, so that scans follow them. Users' data lies here: never change one.

namespace agora::shards::keys {

/// TYPE/KEY follows. The value is the actor's state, which is not empty.
inline constexpr std::string_view actors = "a/";
/// Counters.
inline constexpr std::string_view counters = "c";
/// A Letter by its number, as the next.
inline constexpr std::string_view dead = "d/";
inline constexpr std::string_view inbox = "i/";
/// A Letter by its receiver's shard, and its number.
inline constexpr std::string_view outbox = "o/";
/// A Receipt by its period, TYPE/KEY, a zero byte and the call's id.
inline constexpr std::string_view receipts = "r/";
/// One of the schema_facts.
inline constexpr std::string_view facts = "s/";
/// A Letter by its due time, and its number.
inline constexpr std::string_view timers = "t/";

} // namespace agora::shards::keys
