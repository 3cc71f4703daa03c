// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/errno_failure.hpp"

#include "runtime/base/read_file.hpp"

#include <cerrno>
#include <system_error>

namespace agora {

status errno_failure(int number, std::string_view what,
                     const std::string& path) {
  auto text = "cannot " + std::string{what} + " " + path + ": "
              + std::generic_category().message(number);
  switch (number) {
    case EACCES:
    case EPERM:
    case EROFS:
      return fail(errc::permission_denied,
                  text + "; choose another directory or change its owner");
    case ENOSPC:
    case EDQUOT:
      return fail(errc::store_full, text);
    case ENOENT:
      return fail(errc::not_found, text);
    default:
      return fail(errc::io_failed, text);
  }
}

result<std::string> read_stored_file(const std::string& path) {
  // Far above what is ever written to one file, which must open whole.
  constexpr size_t bytes_limit = size_t{64} << 30U;
  auto file = read_file(path, bytes_limit);
  if (file.error != 0)
    return errno_failure(file.error, "read", path);
  return std::move(file.bytes);
}

} // namespace agora
