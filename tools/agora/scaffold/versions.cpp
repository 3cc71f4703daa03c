// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/scaffold/versions.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

namespace agora::scaffold {

namespace {

using version_parts = std::vector<uint32_t>;

/// Such as ">=3.11".
struct version_bound {
  std::string relation;
  version_parts version;
};

/// The numbers before any wildcard.
std::optional<version_parts> parse_version(std::string_view text) {
  version_parts parts;
  for (const auto& part :
       split_words(text.substr(text.starts_with('v') ? 1 : 0), ".")) {
    if (part == "*" || part == "x" || part == "X")
      break;
    if (!read_decimal(part, parts.emplace_back()))
      return std::nullopt;
  }
  return parts;
}

std::optional<std::vector<version_bound>> parse_bounds(std::string_view text) {
  std::vector<version_bound> bounds;
  std::string relation;
  for (const auto& word : split_words(text, " \t,")) {
    if (word == "-" && !bounds.empty()) {
      bounds.back().relation = ">=";
      relation = "<=";
      continue;
    }
    auto start = std::min(word.find_first_not_of("<>=!~^"), word.size());
    relation += word.substr(0, start);
    if (start == word.size())
      continue;
    auto version = parse_version(word.substr(start));
    if (!version)
      return std::nullopt;
    bounds.push_back({std::move(relation), std::move(*version)});
    relation.clear();
  }
  return bounds;
}

bool admits_version(const version_bound& bound, version_parts candidate) {
  const auto& [relation, version] = bound;
  candidate.resize(version.size(), UINT32_MAX);
  auto continues = [&](size_t same) {
    return candidate >= bound.version
           && std::equal(candidate.begin(),
                         candidate.begin() + static_cast<ptrdiff_t>(same),
                         bound.version.begin());
  };
  if (version.empty())
    return true;
  if (relation == "^")
    return continues(1);
  if (relation == "~")
    return continues(std::min<size_t>(version.size(), 2));
  if (relation == "~=" || relation == "~>")
    return continues(std::max<size_t>(version.size() - 1, 1));
  if (relation == "!=")
    return candidate != version;
  // pip and Bundler read <=3.12 as <=3.12.0, which no later patch meets.
  if (relation == "<=" && version.size() == 2)
    return candidate < version;
  return (candidate < version && relation.starts_with('<'))
         || (candidate > version && relation.starts_with('>'))
         || (candidate == version
             && (relation.empty() || relation.ends_with('=')));
}

std::string version_text(const version_parts& version) {
  std::vector<std::string> parts;
  for (auto part : version)
    parts.push_back(std::to_string(part));
  return join_words(parts, ".");
}

} // namespace

std::string choose_version(std::string_view range, std::string_view series) {
  std::vector<version_parts> candidates;
  for (const auto& name : split_words(series))
    candidates.push_back(parse_version(name).value_or(version_parts{}));
  std::vector<std::vector<version_bound>> alternatives;
  for (const auto& alternative : split_words(range, "|")) {
    auto bounds = parse_bounds(alternative);
    if (!bounds || bounds->empty())
      return {};
    for (const auto& bound : *bounds)
      candidates.push_back(bound.version);
    alternatives.push_back(std::move(*bounds));
  }
  for (const auto& candidate : candidates)
    for (const auto& bounds : alternatives)
      if (std::ranges::all_of(bounds, [&](const version_bound& bound) {
            return admits_version(bound, candidate);
          }))
        return version_text(candidate);
  return {};
}

} // namespace agora::scaffold
