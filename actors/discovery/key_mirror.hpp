// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"

#include <functional>
#include <optional>

namespace agora::discovery {

using key_values = std::map<std::string, std::string>;

/// A key and its value; no value erases it.
using key_write = std::pair<std::string, std::optional<std::string>>;

/// Plans the writes that keep a key-value store equal to the keys of all pools.
class key_mirror {
public:
  /// Replaces the keys of one pool.
  void set(const std::string& pool_name, key_values keys);

  /// Forgets the planned writes, and plans those that turn `stored` into the
  /// wanted keys, as far as `may_write` allows.
  void compare(key_values stored,
               const std::function<bool(const std::string& key)>& may_write);

  /// Takes the planned writes, in transactions of up to `limit`. Those of one
  /// pool stay together if they fit, and erase only after they have put.
  std::vector<std::vector<key_write>> take_writes(size_t limit);

private:
  std::map<std::string, key_values> wanted_;
  /// By pool.
  std::map<std::string, std::map<std::string, std::optional<std::string>>>
    planned_;
};

} // namespace agora::discovery
