// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <charconv>
#include <optional>
#include <string>
#include <utility>

namespace agora {

/// Splits a RecordIO stream: each record follows its length and a newline.
class record_reader {
public:
  static constexpr size_t record_limit = size_t{8} << 20;

  void add(std::string_view bytes) {
    buffer_.erase(0, std::exchange(taken_, 0)).append(bytes);
  }

  /// Nothing until a record is complete.
  /// @returns errc::malformed_message.
  result<std::optional<std::string>> next() {
    constexpr size_t digits_limit = 20;
    auto rest = std::string_view{buffer_}.substr(taken_);
    auto line = rest.substr(0, rest.find('\n'));
    if (line.size() == rest.size() && line.size() <= digits_limit)
      return std::optional<std::string>{};
    size_t length = 0;
    auto parsed
      = std::from_chars(line.data(), line.data() + line.size(), length);
    if (parsed.ec != std::errc{} || parsed.ptr != line.data() + line.size()
        || line.size() == rest.size() || length > record_limit)
      return fail(errc::malformed_message,
                  "a record must begin with its length, of at most 8 MiB");
    if (rest.size() - line.size() - 1 < length)
      return std::optional<std::string>{};
    taken_ += line.size() + 1 + length;
    return std::optional{std::string{rest.substr(line.size() + 1, length)}};
  }

  bool is_within_record() const {
    return taken_ < buffer_.size();
  }

private:
  std::string buffer_;
  size_t taken_ = 0;
};

} // namespace agora
