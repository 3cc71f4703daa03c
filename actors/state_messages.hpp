// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <caf/allowed_unsafe_message_type.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// What a framework says to its driver about its state, a small durable
// key-value space of its own in the cluster's log: what is answered survives
// the scheduler, the leading master, and the loss of a minority of the masters.
// It ends with the framework. How large it may be stands in the masters'
// settings.

namespace agora {

/// For a request to be answered, unless it says otherwise. The driver always
/// answers by then, so a requester needs no timeout of its own.
inline constexpr std::chrono::milliseconds default_state_timeout{30'000};

/// To the driver: what stands under `key`.
struct fetch_state {
  std::string key;
  std::chrono::milliseconds timeout = default_state_timeout;
};

/// One key of a framework's state.
struct state_value {
  std::string key;
  /// Empty in a list that was asked for without values.
  std::string value;
  /// Never 0; grows with every change of the framework's state.
  uint64_t version = 0;
  /// How large the value is.
  uint64_t bytes = 0;
};

/// To the driver: store `value` under `key`, whatever stood there before.
struct store_state {
  std::string key;
  std::string value;
  /// If set: only if the key has this version; 0: only if there is no such key.
  std::optional<uint64_t> expected_version = {};
  std::chrono::milliseconds timeout = default_state_timeout;
};

/// To the driver: erase `key`.
struct erase_state {
  std::string key;
  /// As in store_state.
  std::optional<uint64_t> expected_version = {};
  std::chrono::milliseconds timeout = default_state_timeout;
};

/// One part of a transaction.
struct state_operation {
  enum class kind : uint8_t { store, erase, check };

  kind what = kind::store;
  std::string key;
  /// Only for `store`.
  std::string value = {};
  /// As in store_state; the whole transaction depends on it.
  std::optional<uint64_t> expected_version = {};
};

/// To transactions_of(driver): apply all operations, with one version, or none.
/// Each key may appear once.
struct transact_state {
  std::vector<state_operation> operations;
  std::chrono::milliseconds timeout = default_state_timeout;
  /// Serialized history::FrameworkEvents, recorded if the transaction succeeds.
  std::string events = {};
};

/// To the driver: list keys, in their order, a page at a time.
struct list_state {
  /// Only those that start with this.
  std::string prefix = {};
  /// Only those behind this one: state_list::next of the page before.
  std::string after = {};
  /// At most so many; 0, or too many: as many as the master gives at once.
  uint32_t limit = 0;
  bool with_values = false;
  std::chrono::milliseconds timeout = default_state_timeout;
};

/// One page.
struct state_list {
  std::vector<state_value> values;
  /// Set if there are more: `after` of the next page.
  std::optional<std::string> next;
  /// Of the framework's whole state.
  uint64_t keys = 0;
  uint64_t bytes = 0;
};

/// To the driver, with the watcher beside it: tell it of every key that starts
/// with `prefix`, first what there is, then what changes.
struct watch_state {
  std::string prefix = {};
  /// For what there is to be told.
  std::chrono::milliseconds timeout = default_state_timeout;
};

/// To the driver: tell the watcher of `prefix` nothing more.
struct unwatch_state {
  std::string prefix = {};
};

/// One key as it is now.
struct state_change {
  std::string key;
  /// Of the value, or of the erasure. An erasure that happened while the driver
  /// was not connected comes with a version that is too large rather than too
  /// small.
  uint64_t version = 0;
  /// Nothing if it was erased.
  std::optional<std::string> value;
};

/// From the driver to a watcher: in the order of versions, each at most once.
/// What changed more than once while the driver was not connected is told as it
/// is in the end.
struct state_changes {
  /// What is watched.
  std::string prefix;
  std::vector<state_change> changes;
};

/// The version that a key had instead of the expected one (0: there was no such
/// key), if `failed` is such a conflict.
std::optional<uint64_t> found_version(const status& failed);

/// Builds that conflict.
status state_conflict(const std::string& text, uint64_t found);

} // namespace agora

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::fetch_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::state_value)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::store_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::erase_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::transact_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::list_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::state_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::watch_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::unwatch_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::state_changes)
