// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/request_memory.hpp"

#include "actors/frameworks/kit/scheduler_api.hpp"

#include <charconv>
#include <cstdlib>
#include <fstream>
#include <unistd.h>

namespace agora::kit {

namespace {

/// Estimates the peak without parsing, by weights that were measured. YAML has
/// a lower limit of its own.
size_t memory_to_read(std::string_view json) {
  constexpr size_t per_byte = 5;
  constexpr size_t per_value = 150;
  constexpr size_t per_definition = 1'600;
  auto bytes = per_byte * json.size();
  auto in_string = false;
  for (size_t i = 0; i < json.size(); ++i) {
    auto next = json[i];
    if (next == '\\') {
      ++i;
    } else if (next == '"') {
      in_string = !in_string;
      bytes += json.substr(i).starts_with("\"id\"") ? per_definition : 0;
    } else if (next == '\n') {
      // A comment may have an odd number of quotes.
      in_string = false;
    } else if (!in_string
               && (next == ',' || next == ':' || next == '[' || next == '{')) {
      bytes += per_value;
    }
  }
  return bytes;
}

/// The anonymous memory of this process.
size_t memory_in_use() {
  size_t mapped = 0;
  size_t resident = 0;
  size_t shared = 0;
  std::ifstream{"/proc/self/statm"} >> mapped >> resident >> shared;
  return (resident - shared) * static_cast<size_t>(::getpagesize());
}

} // namespace

std::optional<size_t> scheduler_memory() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets a variable.
  const auto* given = std::getenv("MARATHON_APP_RESOURCE_MEM");
  const std::string_view text = given != nullptr ? given : "";
  uint32_t mebibytes = 0;
  std::from_chars(text.data(), text.data() + text.size(), mebibytes);
  return mebibytes > 0 ? std::optional{size_t{mebibytes} << 20} : std::nullopt;
}

std::optional<http_response> refuse_oversized(std::string_view body,
                                              size_t memory) {
  // Small requests always pass, so that a full scheduler can be emptied.
  // There is no margin: a request that fits must not be refused.
  auto needed = memory_to_read(body);
  if (needed <= memory / 8 || needed + memory_in_use() <= memory)
    return std::nullopt;
  return message_response(
    413, "The request is too large for a scheduler with "
           + std::to_string(memory >> 20)
           + " MiB; split it, or raise `agora tenant update --scheduler-mem`");
}

} // namespace agora::kit
