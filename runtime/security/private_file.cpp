// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/private_file.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/process/unique_fd.hpp"

#include <sys/stat.h>

#include <fcntl.h>
#include <unistd.h>

namespace agora {

status write_private_file(const std::filesystem::path& path,
                          std::string_view contents, unsigned mode) {
  auto directory = path.has_parent_path() ? path.parent_path() : ".";
  make_directories(directory, 0700);
  auto draft = path.string() + ".XXXXXX";
  const unique_fd file{::mkostemp(draft.data(), O_CLOEXEC)};
  const unique_fd parent{
    ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (file && ::fchmod(file.get(), mode) == 0
      && ::write(file.get(), contents.data(), contents.size())
           == std::ssize(contents)
      && ::fsync(file.get()) == 0 && ::rename(draft.c_str(), path.c_str()) == 0
      && ::fsync(parent.get()) == 0)
    return {};
  auto reason = std::generic_category().message(errno);
  ::unlink(draft.c_str());
  return fail(errc::io_failed, "cannot write " + path.string() + ": " + reason);
}

result<std::string> read_private_file(const std::filesystem::path& path) {
  return read_text_file(path.string(), size_t{1} << 20);
}

} // namespace agora
