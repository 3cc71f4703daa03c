// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

// A change that is too large for one of the masters' transactions is still
// stored whole or not at all, by a redo journal in the framework's state:
//
//   1. Its writes are stored as values under +journal/1, +journal/2, ...
//   2. +journal/0 is stored. From then on, the change holds.
//   3. The writes are made, in several transactions.
//   4. The journal is erased, beginning with +journal/0.
//
// A new scheduler finishes from step 3 or 4 before it loads anything.

namespace agora::kit {

/// By key; no value erases it.
using state_writes = std::map<std::string, std::optional<std::string>>;

/// It sorts before all other keys. So a release that knows no journal exits
/// before it reads half of a change.
inline constexpr std::string_view journal_prefix = "+journal/";

bool fits_transaction(const state_writes& writes);

/// Steps 1 to 4, each as transactions to be made in their order.
struct journaled_change {
  /// The last one is step 2.
  std::deque<state_writes> storing;
  std::deque<state_writes> finishing;
};

/// @param value_bytes The most that the masters store under one key.
journaled_change journal_change(state_writes writes, size_t value_bytes);

/// The transactions that finish or discard a journal that a scheduler has left.
/// @param stored All keys with journal_prefix.
/// @returns errc::store_corrupt.
result<std::deque<state_writes>>
finish_journal(const std::map<std::string, std::string>& stored);

} // namespace agora::kit
