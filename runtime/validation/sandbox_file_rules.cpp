// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/validation/sandbox_file_rules.hpp"

#include "runtime/base/words.hpp"

#include <algorithm>
#include <array>

namespace agora {

namespace {

bool is_plain_relative(const std::string& path) {
  constexpr size_t path_bytes = 255;
  const auto framed = "/" + path + "/";
  return path.size() <= path_bytes && path.find('\0') == std::string::npos
         && std::ranges::none_of(std::array{"//", "/./", "/../"},
                                 [&](const char* part) {
                                   return framed.find(part) != framed.npos;
                                 });
}

} // namespace

status check_sandbox_files(const sandbox_file_list& files) {
  if (files.size() > sandbox_files_limit)
    return fail(errc::too_large, "there are more than "
                                   + std::to_string(sandbox_files_limit)
                                   + " files");
  std::vector<std::string> taken{"stdout/", "stderr/", "stdout.old/",
                                 "stderr.old/"};
  size_t bytes = 0;
  for (const auto& file : files) {
    auto named = "file " + quoted_excerpt(file.path());
    if (!is_plain_relative(file.path()))
      return fail(errc::invalid_argument,
                  named
                    + " needs a relative path of up to 255 bytes, without "
                      "empty parts, '.' or '..'");
    auto path = file.path() + "/";
    for (const auto& other : taken)
      if (path.starts_with(other) || other.starts_with(path))
        return fail(errc::invalid_argument,
                    named + " overlaps "
                      + quoted_excerpt(other.substr(0, other.size() - 1)));
    taken.push_back(std::move(path));
    bytes += file.content().size();
  }
  if (bytes > sandbox_files_bytes)
    return fail(errc::too_large, "the files have more than 512 KiB");
  return {};
}

} // namespace agora
