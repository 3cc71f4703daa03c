// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/yaml/yaml_reader.hpp"

#include "runtime/base/text_file.hpp"

#include <yaml-cpp/yaml.h>

namespace agora {

namespace {

/// Aliases can make a small file expand without bound, or refer to themselves.
class yaml_converter {
public:
  json_value convert(const YAML::Node& node, size_t depth) {
    constexpr size_t depth_limit = 64;
    constexpr size_t bytes_limit = size_t{32} << 20;
    bytes_ += sizeof(json_value) + (node.IsScalar() ? node.Scalar().size() : 0);
    if (depth > depth_limit || bytes_ > bytes_limit)
      throw YAML::Exception{node.Mark(), "too deeply nested or too large"};
    if (node.IsScalar())
      return node.Scalar();
    if (node.IsSequence())
      return to_json_array(node, [&](const YAML::Node& item) {
        return convert(item, depth + 1);
      });
    return node.IsMap() ? convert_map(node, depth) : json_value{};
  }

private:
  json_value convert_map(const YAML::Node& node, size_t depth) {
    json_object own;
    json_array merged;
    for (const auto& entry : node) {
      if (!entry.first.IsScalar())
        throw YAML::Exception{entry.first.Mark(), "a key must be text"};
      bytes_ += entry.first.Scalar().size();
      auto value = convert(entry.second, depth + 1);
      if (entry.first.Scalar() != "<<")
        own.emplace_back(entry.first.Scalar(), std::move(value));
      else
        merged = value.is<json_array>() ? value.items() : json_array{value};
    }
    json_value all{std::move(own)};
    for (const auto& defaults : merged)
      for (const auto& [key, value] : defaults.members())
        if (all[key].is_null())
          all.set(key, value);
    return all;
  }

  size_t bytes_ = 0;
};

/// YAML::LoadAll never returns for some malformed texts, such as ",".
bool has_second_document(std::string_view text) {
  auto has_content = false;
  auto has_ended = false;
  while (!text.empty()) {
    auto line = before_comment(take_line(text));
    if (line.starts_with("---") || line.starts_with("...")) {
      has_ended = has_content;
      line.remove_prefix(3);
    }
    line = trim_blanks(line);
    if (line.empty() || line.starts_with('#') || line.starts_with('%'))
      continue;
    if (has_ended)
      return true;
    has_content = true;
  }
  return false;
}

} // namespace

result<json_value> parse_yaml(const std::string& text) {
  try {
    if (has_second_document(text))
      return fail(errc::malformed_message, "expected one YAML document");
    return yaml_converter{}.convert(YAML::Load(text), 1);
  } catch (const YAML::Exception& thrown) {
    return fail(errc::malformed_message,
                "line " + std::to_string(thrown.mark.line + 1) + ", column "
                  + std::to_string(thrown.mark.column + 1) + ": " + thrown.msg);
  }
}

} // namespace agora
