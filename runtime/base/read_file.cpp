// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/read_file.hpp"

#include <array>
#include <cerrno>
#include <fcntl.h>
#include <unistd.h>

namespace agora {

file_contents read_file(int descriptor, size_t bytes_limit) {
  file_contents file;
  // Not zeroed: that would add these pages to each task's shim.
  std::array<char, 65536> part;
  while (file.error == 0) {
    auto size = ::read(descriptor, part.data(), part.size());
    if (size == 0)
      break;
    if (size > 0)
      file.bytes.append(part.data(), static_cast<size_t>(size));
    else if (errno != EINTR)
      file.error = errno;
    if (file.bytes.size() > bytes_limit)
      file.error = EFBIG;
  }
  return file;
}

file_contents read_file(const std::string& path, size_t bytes_limit) {
  auto descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0)
    return {.bytes = {}, .error = errno};
  auto file = read_file(descriptor, bytes_limit);
  ::close(descriptor);
  return file;
}

} // namespace agora
