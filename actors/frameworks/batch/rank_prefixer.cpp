// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/rank_prefixer.hpp"

#include <utility>

namespace agora {

rank_prefixer::rank_prefixer(size_t rank)
  : prefix_("[" + std::to_string(rank) + "] ") {
  // nop
}

std::string rank_prefixer::add(std::string_view data) {
  std::string lines;
  for (auto next : data) {
    if (next == '\n' || line_.size() == line_bytes_limit)
      lines += take_line();
    if (next != '\n')
      line_ += next;
  }
  return lines;
}

std::string rank_prefixer::finish() {
  return line_.empty() ? "" : take_line();
}

std::string rank_prefixer::take_line() {
  return prefix_ + std::exchange(line_, {}) + "\n";
}

} // namespace agora
