// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/mount_table.hpp"

#include "runtime/base/words.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <algorithm>
#include <charconv>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// mountinfo and fstab write white space as in "\040".
fs::path parse_mount_point(std::string text) {
  for (size_t at = 0; at + 3 < text.size(); ++at)
    if (char code = 0;
        text[at] == '\\'
        && std::from_chars(&text[at + 1], &text[at + 4], code, 8).ptr
             == &text[at + 4])
      text.replace(at, 4, 1, code);
  return (fs::path{text} / "").parent_path();
}

} // namespace

mount_table::mount_table(std::string_view text) {
  for (const auto& line : split_words(text, "\n"))
    if (auto words = split_words(line); words.size() > 4)
      entries_.push_back(
        {words[0], words[1], words[2], parse_mount_point(words[4])});
}

mount_table::entry mount_table::find(const fs::path& path) const {
  entry found;
  for (size_t depth = 0; depth < entries_.size(); ++depth) {
    // Among the children of a mount, the one nearest to the root hides the
    // rest.
    const entry* next = nullptr;
    for (const auto& one : entries_)
      if ((depth == 0 || (one.parent == found.id && one.id != found.id))
          && is_at_or_below(path, one.target)
          && (next == nullptr || one.target < next->target))
        next = &one;
    if (next == nullptr)
      break;
    found = *next;
  }
  return found;
}

fs::path mount_table::target_of(const std::string& id) const {
  auto found = std::ranges::find(entries_, id, &entry::id);
  return found != entries_.end() ? found->target : fs::path{};
}

bool is_at_or_below(const fs::path& path, const fs::path& base) {
  return std::mismatch(base.begin(), base.end(), path.begin(), path.end()).first
         == base.end();
}

std::vector<fs::path> configured_mount_points(const fs::path& etc) {
  std::vector<fs::path> all;
  for (const auto& line : split_words(read_small_file(etc / "fstab"), "\n"))
    if (auto words = split_words(line);
        words.size() > 1 && words[0][0] != '#' && words[1][0] == '/')
      all.push_back(parse_mount_point(words[1]));
  std::error_code code;
  for (fs::directory_iterator at{etc / "systemd/system", code};
       !code && at != fs::directory_iterator{}; at.increment(code)) {
    if (at->path().extension() != ".mount")
      continue;
    for (const auto& line : split_words(read_small_file(at->path()), "\r\n"))
      if (auto words = split_words(line, "= \t");
          words.size() > 1 && words[0] == "Where" && words[1][0] == '/')
        all.push_back(
          parse_mount_point(join_words({words.begin() + 1, words.end()})));
  }
  return all;
}

} // namespace agora
