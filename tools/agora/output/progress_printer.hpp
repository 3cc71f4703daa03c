// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/ioctl.h>

#include <cstdio>
#include <string>
#include <unistd.h>
#include <utility>

namespace agora {

/// Shows progress on standard error: in one line on a terminal.
class progress_printer {
public:
  ~progress_printer() {
    clear();
  }

  void clear() {
    if (on_terminal_ && !std::exchange(shown_, "").empty())
      std::fputs("\r\x1b[K", stderr);
  }

  void show(const std::string& text) {
    if (std::exchange(shown_, text) != text)
      std::fprintf(stderr, on_terminal_ ? "\r%s\x1b[K" : "%s\n",
                   fitted(text).c_str());
  }

private:
  /// A line that wraps cannot be rewritten. Both its ends have counts, so the
  /// middle goes.
  static std::string fitted(const std::string& text) {
    constexpr size_t end_bytes = 20;
    winsize size{};
    if (::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) != 0
        || size.ws_col < 2 * end_bytes || text.size() < size.ws_col)
      return text;
    return text.substr(0, size.ws_col - end_bytes - 4) + "..."
           + text.substr(text.size() - end_bytes);
  }

  bool on_terminal_ = ::isatty(STDERR_FILENO) == 1;
  std::string shown_;
};

} // namespace agora
