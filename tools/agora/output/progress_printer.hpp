// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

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
      std::fprintf(stderr, on_terminal_ ? "\r%s\x1b[K" : "%s\n", text.c_str());
  }

private:
  bool on_terminal_ = ::isatty(STDERR_FILENO) == 1;
  std::string shown_;
};

} // namespace agora
