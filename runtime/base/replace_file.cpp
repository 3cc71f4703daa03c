// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/replace_file.hpp"

#include <cerrno>
#include <cstdio>
#include <fstream>
#include <system_error>

namespace agora {

status replace_file(const std::filesystem::path& path,
                    std::string_view contents) {
  auto draft = path.string() + ".draft";
  std::ofstream file{draft, std::ios::binary};
  file << contents;
  file.close();
  if (!file || std::rename(draft.c_str(), path.c_str()) != 0)
    return fail(errc::io_failed, "cannot write " + path.string() + ": "
                                   + std::system_category().message(errno));
  return {};
}

} // namespace agora
