// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/directories.hpp"

#include <sys/stat.h>

#include <cerrno>

namespace agora {

std::error_code make_directories(const std::filesystem::path& path,
                                 mode_t mode) {
  auto made = ::mkdir(path.c_str(), mode) == 0;
  if (!made && errno == ENOENT && path.has_parent_path()) {
    if (auto code = make_directories(path.parent_path(), mode))
      return code;
    made = ::mkdir(path.c_str(), mode) == 0;
  }
  if (made ? ::chmod(path.c_str(), mode) == 0 : errno == EEXIST) {
    std::error_code code;
    if (made || std::filesystem::is_directory(path, code) || code)
      return code;
    errno = ENOTDIR;
  }
  return {errno, std::generic_category()};
}

} // namespace agora
