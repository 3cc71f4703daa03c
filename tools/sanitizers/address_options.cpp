// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

/// A tenant's scheduler has 128 MiB and no ASAN_OPTIONS, and the sanitizer
/// would keep 256 MiB of freed memory. The test preset restores that elsewhere.
/// Clang 14 misreads glibc's dynamic thread-local storage, on which its leak
/// check can crash.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" const char* __asan_default_options() {
  return "quarantine_size_mb=4:intercept_tls_get_addr=0";
}
