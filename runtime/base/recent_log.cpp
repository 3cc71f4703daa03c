// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/recent_log.hpp"

#include "runtime/base/utf8.hpp"

#include <spdlog/fmt/chrono.h>

#include <algorithm>
#include <array>
#include <deque>
#include <mutex>

namespace agora::logfmt {

namespace {

struct line_ring {
  std::deque<std::string> lines;
  size_t bytes = 0;
};

struct recent_log {
  std::mutex mutex;
  /// Routine lines have their own half, so that they displace no warning.
  std::array<line_ring, 2> rings;
};

recent_log& own_recent_log() {
  // It is never destroyed, because threads may log during the exit.
  static auto* log = new recent_log;
  return *log;
}

} // namespace

bool is_shareable(std::string_view pattern, std::string_view key) {
  constexpr auto keys = std::to_array<std::string_view>(
    {"action",      "address", "addresses", "agent",     "cluster", "code",
     "container",   "epoch",   "features",  "framework", "from",    "host",
     "http_listen", "kind",    "leader",    "listen",    "member",  "resources",
     "role",        "signal",  "task",      "to",        "type",    "uid",
     "volume",      "work_dir"});
  // These lines are about a node's own connections and disks.
  constexpr auto phrases = std::to_array<std::string_view>(
    {"agent cannot start tasks", "agent detached", "backup ", "replica ",
     "snapshot "});
  return std::ranges::count(keys, key) > 0
         || std::ranges::any_of(phrases, [&](auto phrase) {
              return pattern.starts_with(phrase);
            });
}

void keep_line(spdlog::level::level_enum level, std::string_view line) {
  using namespace std::chrono_literals;
  constexpr size_t line_bytes = 1000;
  auto now = std::chrono::system_clock::now().time_since_epoch();
  auto text = fmt::format("{:%FT%T}.{:06}Z {} {}", fmt::gmtime(now / 1s),
                          now % 1s / 1us, spdlog::level::to_string_view(level),
                          valid_utf8(line.substr(0, line_bytes)));
  auto& log = own_recent_log();
  const std::lock_guard guard{log.mutex};
  auto& ring = log.rings[level >= spdlog::level::warn ? 1 : 0];
  ring.bytes += ring.lines.emplace_back(std::move(text)).size();
  for (; ring.bytes > recent_bytes / 2; ring.lines.pop_front())
    ring.bytes -= ring.lines.front().size();
}

std::vector<std::string> recent_lines() {
  auto& log = own_recent_log();
  std::vector<std::string> all;
  const std::lock_guard guard{log.mutex};
  for (const auto& ring : log.rings)
    all.insert(all.end(), ring.lines.begin(), ring.lines.end());
  std::ranges::sort(all);
  return all;
}

} // namespace agora::logfmt
