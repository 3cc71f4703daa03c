// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <unistd.h>

/// A tenant's scheduler has 128 MiB and no ASAN_OPTIONS, and the sanitizer
/// would keep 256 MiB of freed memory. The test preset restores that elsewhere.
/// Clang 14 misreads glibc's dynamic thread-local storage, on which its leak
/// check can crash.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" const char* __asan_default_options() {
  return "quarantine_size_mb=4:intercept_tls_get_addr=0";
}

/// The leak check fails without /proc, which the release of an upload gives up.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" int __lsan_is_turned_off() {
  auto threads = ::open("/proc/self/task", O_RDONLY | O_CLOEXEC);
  if (threads < 0)
    return 1;
  ::close(threads);
  return 0;
}
