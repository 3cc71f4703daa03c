// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace agora {

/// Turns one stream of a gang's task into whole lines that begin with
/// "[RANK] ", so that the ranks can share a terminal.
class rank_prefixer {
public:
  /// A longer line is broken.
  static constexpr size_t line_bytes_limit = size_t{64} << 10;

  explicit rank_prefixer(size_t rank);

  /// The lines that `data` completes.
  std::string add(std::string_view data);

  /// The last line, if the stream has ended without a newline.
  std::string finish();

private:
  std::string take_line();

  std::string prefix_;
  std::string line_;
};

} // namespace agora
