// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/secret_references.hpp"

#include <algorithm>

namespace agora {

std::string_view secret_of(std::string_view reference) {
  return reference.substr(0, reference.find(secret_version_mark));
}

std::string_view version_of_secret(std::string_view reference) {
  return reference.substr(
    std::min(secret_of(reference).size() + 1, reference.size()));
}

std::vector<secret_part> parts_of_secret_source(std::string_view source) {
  source.remove_prefix(source.starts_with('/') ? 1 : 0);
  auto mark = source.find(secret_template_mark);
  if (mark == std::string_view::npos)
    return {{std::string{source}, true}};
  const std::string prefix{source.substr(0, mark + 1)};
  auto rest = source.substr(mark + secret_template_mark.size());
  std::vector<secret_part> parts;
  while (!rest.empty()) {
    if (rest.starts_with("${")) {
      auto end = std::min(rest.find('}'), rest.size());
      parts.push_back({prefix + std::string{rest.substr(2, end - 2)}, true});
      rest.remove_prefix(std::min(end + 1, rest.size()));
    } else {
      rest.remove_prefix(rest.starts_with("$$") ? 1 : 0);
      parts.push_back({std::string{rest.substr(0, rest.find('$', 1))}});
      rest.remove_prefix(parts.back().text.size());
    }
  }
  return parts;
}

std::vector<std::string> references_in(std::string_view source) {
  std::vector<std::string> references;
  for (auto& part : parts_of_secret_source(source))
    if (part.is_reference)
      references.push_back(std::move(part.text));
  return references;
}

} // namespace agora
