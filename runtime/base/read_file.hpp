// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

// Shared with agora-shim, so it uses neither exceptions nor `result`.

namespace agora {

struct file_contents {
  /// After an error, what was read before it.
  std::string bytes;
  /// An errno value, or 0. EFBIG if the file is larger than the limit.
  int error = 0;
};

/// Reads to the end, so it also serves pipes and the files of /proc, which have
/// no size.
file_contents read_file(int descriptor, size_t bytes_limit);

file_contents read_file(const std::string& path, size_t bytes_limit);

} // namespace agora
