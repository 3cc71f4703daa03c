// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/sandbox_layout.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>

namespace agora {

namespace {

constexpr auto plain_bytes = [] {
  std::array<bool, 256> table{};
  for (int c = 0; c < 128; ++c)
    table[c] = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
               || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
  return table;
}();

constexpr auto is_plain = [](unsigned char c) {
  return plain_bytes[c];
};

/// FNV-1a, 64 bits: the same name in every process and version.
uint64_t hash_of(std::string_view text) {
  uint64_t hash = 14695981039346656037ull;
  for (auto c : text)
    hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211ull;
  return hash;
}

} // namespace

std::filesystem::path sandbox_root(const std::filesystem::path& work_dir) {
  return work_dir / "sandboxes";
}

std::filesystem::path root_of_sandbox(std::filesystem::path sandbox) {
  for (int level = 0; level < sandbox_depth; ++level)
    sandbox = sandbox.parent_path();
  return sandbox;
}

std::filesystem::path relocated_sandbox(const std::filesystem::path& work_dir,
                                        const std::filesystem::path& stored) {
  if (stored.empty())
    return {};
  return sandbox_root(work_dir)
         / stored.lexically_relative(root_of_sandbox(stored));
}

std::filesystem::path fetch_cache_root(const std::filesystem::path& work_dir) {
  return work_dir / "fetched";
}

std::filesystem::path run_directory(const std::filesystem::path& work_dir) {
  return work_dir / "run";
}

std::string path_element(std::string_view id) {
  // Most ids are plain throughout, and are copied at once.
  auto plain = id.starts_with('.') ? id.begin()
                                   : std::ranges::find_if_not(id, is_plain);
  std::string name{id.begin(), plain};
  for (size_t at = name.size(); at < id.size(); ++at) {
    auto c = id[at];
    if (is_plain(c) && !(at == 0 && c == '.')) {
      name += c;
      continue;
    }
    char escaped[4];
    std::snprintf(escaped, sizeof(escaped), "%%%02X",
                  static_cast<unsigned>(static_cast<unsigned char>(c)));
    name += escaped;
  }
  if (name.empty())
    return "%";
  if (name.size() <= path_element_bytes)
    return name;
  char hash[20];
  std::snprintf(hash, sizeof(hash), "%%%016llx",
                static_cast<unsigned long long>(hash_of(id)));
  return name.substr(0, path_element_bytes - 17) + hash;
}

bool is_inside(const std::filesystem::path& relative) {
  if (relative.empty() || relative.is_absolute())
    return false;
  for (auto& part : relative)
    if (part == "..")
      return false;
  return relative.string().find('\0') == std::string::npos;
}

std::filesystem::path container_directory(const std::filesystem::path& work_dir,
                                          std::string_view container) {
  return work_dir / "containers" / container;
}

std::string temporary_name(size_t index) {
  return "tmp" + std::to_string(index);
}

std::filesystem::path group_directory(const std::filesystem::path& work_dir,
                                      std::string_view group) {
  return work_dir / "groups" / path_element(group);
}

} // namespace agora
