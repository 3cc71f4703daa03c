// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/yaml/yaml_position.hpp"

#include <yaml-cpp/yaml.h>

namespace agora {

size_t yaml_offset_of(const std::string& text,
                      const std::vector<std::string>& path) try {
  auto node = YAML::Load(text);
  auto mark = node.Mark();
  for (const auto& step : path) {
    YAML::Node next;
    for (size_t index = 0; const auto& entry : node) {
      if (node.IsMap() && entry.first.Scalar() == step) {
        mark = entry.first.Mark();
        next.reset(entry.second);
      } else if (node.IsSequence() && std::to_string(index++) == step) {
        mark = entry.Mark();
        next.reset(entry);
      }
    }
    node.reset(next);
  }
  return mark.is_null() ? 0 : static_cast<size_t>(mark.pos);
} catch (const YAML::Exception&) {
  return 0;
}

} // namespace agora
