// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/node.hpp"

// The three passes that follow the table of types. `type` names a row of it.

namespace agora::compose::reader {

/// Gives one file's `value` its long syntax and absolute paths.
void expand(node& value, const std::string& type, const scope& in);

/// Lays `later` over `earlier`. Both are expanded.
void merge(node& earlier, node later, const std::string& type);

/// Checks keys and types, adds defaults, and drops what is empty. It follows
/// the merge, since one file may have only a part of a value.
void complete(node& value, const std::string& type);

/// "; did you mean X?" if one of `known` is close to `word`.
std::string suggestion(const std::string& word,
                       const std::vector<std::string>& known);

template <class Map>
std::vector<std::string> keys_of(const Map& map) {
  std::vector<std::string> keys;
  keys.reserve(map.size());
  for (const auto& member : map)
    keys.push_back(member.first);
  return keys;
}

} // namespace agora::compose::reader
