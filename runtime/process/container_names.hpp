// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace agora {

// The key of a nested container is its parent's, this mark, and its own name.

inline constexpr std::string_view nested_mark = ".n.";

inline std::string nested_key(const std::string& parent,
                              const std::string& name) {
  return parent + std::string{nested_mark} + name;
}

/// Where a nested container has its files, in the sandbox of the top-level one:
/// "containers/A/containers/B", as in Mesos.
inline std::string nested_directory(std::string key) {
  key.erase(0, key.find(nested_mark));
  for (size_t at = 0; (at = key.find(nested_mark)) != std::string::npos;)
    key.replace(at, nested_mark.size(),
                at == 0 ? "containers/" : "/containers/");
  return key;
}

} // namespace agora
