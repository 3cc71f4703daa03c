// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/node.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <filesystem>

namespace agora::compose::reader {

std::string place::text() const {
  return std::string{file} + ":" + std::to_string(line);
}

const node& node::operator[](const std::string& key) const {
  static const node missing;
  return has(key) ? members.at(key) : missing;
}

node& node::ensure(const std::string& key, kinds of, std::string value) {
  return members.try_emplace(key, node{of, at, std::move(value)}).first->second;
}

node node::take(const std::string& key) {
  auto taken = members.extract(key);
  return taken ? std::move(taken.mapped()) : node{};
}

size_t node::bytes() const {
  auto sum = sizeof(node) + text.size();
  for (const auto& item : items)
    sum += item.bytes();
  for (const auto& [key, member] : members)
    sum += key.size() + member.bytes();
  for (const auto& key : discarded)
    sum += key.size() + sizeof(node);
  return sum;
}

json_value node::json() const {
  if (kind == list)
    return to_json_array(items, std::mem_fn(&node::json));
  if (kind == map) {
    json_object object;
    for (const auto& [key, member] : members)
      object.emplace_back(key, member.json());
    return object;
  }
  if (kind == boolean)
    return ascii_lower(text) == "true";
  if (kind == number && parse_json(text))
    return json_numeral{text};
  return kind == null ? json_value{} : json_value{text};
}

void reading::charge(size_t bytes, place at) {
  constexpr size_t bytes_limit = size_t{128} << 20;
  bytes_ += bytes;
  if (bytes_ > bytes_limit)
    throw refusal{at, "the project expands to more than 128 MiB; check its "
                      "includes, extends, aliases, variables and port ranges"};
}

void reading::warn(place at, const std::string& text) {
  constexpr size_t warnings_limit = 200;
  if (warnings.size() < warnings_limit && warned_.insert(text).second)
    warnings.push_back(at.text() + ": " + text);
}

std::string reading::read(const std::string& path, place from) {
  constexpr size_t file_bytes_limit = size_t{4} << 20;
  if (kept_files && !has_file(path))
    throw refusal{from, "the release has not kept " + path};
  auto text = kept_files ? kept_files->at(path)
                         : read_text_file(path, file_bytes_limit);
  if (!text)
    throw refusal{from, text_of(text.error())};
  charge(text->size(), from);
  return texts[path] = std::move(*text);
}

bool reading::has_file(const std::string& path) const {
  std::error_code missing;
  return kept_files ? kept_files->contains(path)
                    : !std::filesystem::is_directory(path, missing) && !missing;
}

std::string reading::dockerfile_in(const std::string& directory) const {
  for (const auto* name : {"Dockerfile", "dockerfile", "Containerfile"})
    if (directory.starts_with('/')
        && has_file(clean_path(directory + "/" + name)))
      return name;
  return "Dockerfile";
}

place reading::start_of(const std::string& path) {
  auto prefix = path.starts_with(directory_ + "/") ? directory_.size() + 1 : 0;
  return {*names_.insert(path.substr(prefix)).first, 1};
}

std::string scope::variable(std::string_view name) const {
  shared.used.emplace(name);
  auto found = environment.find(name);
  return found == environment.end() ? "" : found->second;
}

std::string scope::absolute(const std::string& path) const {
  if (path.starts_with('~') && !variable("HOME").empty())
    return clean_path(variable("HOME") + "/" + path.substr(1));
  return path.starts_with('/') ? path : clean_path(directory + "/" + path);
}

void enter(std::vector<std::string>& trail, const std::string& step, place at,
           size_t limit) {
  std::vector cycle(std::ranges::find(trail, step), trail.end());
  if (!cycle.empty())
    throw refusal{at, "this closes a cycle: " + join_words(cycle, " -> ")
                        + " -> " + step};
  if (trail.size() == limit)
    throw refusal{at, "this chain is longer than " + std::to_string(limit)};
  trail.push_back(step);
}

std::string clean_path(const std::string& path) {
  auto clean = std::filesystem::path{path}.lexically_normal().string();
  while (clean.size() > 1 && clean.ends_with('/'))
    clean.pop_back();
  return clean;
}

std::pair<std::string, std::string> cut(const std::string& text,
                                        const char* separators) {
  auto at = text.find_first_of(separators);
  return {text.substr(0, at), at < text.size() ? text.substr(at + 1) : ""};
}

} // namespace agora::compose::reader
