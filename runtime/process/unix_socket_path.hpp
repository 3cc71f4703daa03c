// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/unique_fd.hpp"

#include <fcntl.h>
#include <filesystem>
#include <string>

namespace agora {

/// Another path of a Unix socket, which fits the 107 bytes that connect() takes
/// however deep its directory lies. It is valid while this object lives.
class unix_socket_path {
public:
  explicit unix_socket_path(const std::filesystem::path& path)
    : directory_(
      ::open(path.parent_path().c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)),
      text_(directory_ ? "/proc/self/fd/" + std::to_string(directory_.get())
                           + "/" + path.filename().string()
                       : path.string()) {
    // nop
  }

  const std::string& text() const {
    return text_;
  }

private:
  unique_fd directory_;
  std::string text_;
};

} // namespace agora
