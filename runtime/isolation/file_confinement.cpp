// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/file_confinement.hpp"

#include "runtime/process/unique_fd.hpp"

#include <linux/landlock.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <algorithm>
#include <fcntl.h>
#include <unistd.h>

namespace agora {

status confine_files(const std::vector<std::filesystem::path>& writable,
                     const std::vector<std::filesystem::path>& readable) {
  // All rights of Landlock's first version, which Linux 5.13 has.
  constexpr uint64_t all = (LANDLOCK_ACCESS_FS_MAKE_SYM << 1U) - 1;
  constexpr uint64_t of_files
    = LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_EXECUTE;
  constexpr uint64_t special
    = LANDLOCK_ACCESS_FS_MAKE_CHAR | LANDLOCK_ACCESS_FS_MAKE_BLOCK
      | LANDLOCK_ACCESS_FS_MAKE_FIFO | LANDLOCK_ACCESS_FS_MAKE_SOCK
      | LANDLOCK_ACCESS_FS_EXECUTE;
  const landlock_ruleset_attr handled{all};
  const unique_fd rules{static_cast<int>(
    ::syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0))};
  auto allow = [&](const std::filesystem::path& path, uint64_t rights) {
    const unique_fd place{::open(path.c_str(), O_PATH | O_CLOEXEC)};
    const landlock_path_beneath_attr rule{rights, place.get()};
    return ::syscall(SYS_landlock_add_rule, rules.get(),
                     LANDLOCK_RULE_PATH_BENEATH, &rule, 0)
           == 0;
  };
  std::error_code ignored;
  for (const auto& path : readable)
    allow(path, std::filesystem::is_directory(path, ignored)
                  ? of_files | LANDLOCK_ACCESS_FS_READ_DIR
                  : of_files);
  auto allow_writing = [&](const std::filesystem::path& path) {
    return allow(path, std::filesystem::is_directory(path, ignored)
                         ? all & ~special
                         : LANDLOCK_ACCESS_FS_READ_FILE
                             | LANDLOCK_ACCESS_FS_WRITE_FILE);
  };
  if (!std::ranges::all_of(writable, allow_writing)
      || ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0
      || ::syscall(SYS_landlock_restrict_self, rules.get(), 0) != 0)
    return fail(errc::permission_denied,
                "this machine's kernel has no Landlock to confine that");
  return {};
}

} // namespace agora
