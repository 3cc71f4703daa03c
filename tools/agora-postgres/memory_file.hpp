// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/mman.h>

#include <fstream>
#include <string>
#include <unistd.h>

namespace postgres {

/// Files in place of pipes, so that neither side can block the other.
struct memory_file {
  memory_file() = default;
  memory_file(const memory_file&) = delete;
  memory_file& operator=(const memory_file&) = delete;

  ~memory_file() {
    ::close(fd);
  }

  [[nodiscard]] std::string text() const {
    std::ifstream file{path};
    return {std::istreambuf_iterator<char>{file}, {}};
  }

  int fd = ::memfd_create("agora", MFD_CLOEXEC);
  std::string path = "/proc/self/fd/" + std::to_string(fd);
};

} // namespace postgres
