// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/utf8.hpp"
#include "tools/agora/output/table.hpp"

#include <algorithm>
#include <utility>

namespace agora {

// "name  value" lines with the values in one column.
class detail_list {
public:
  explicit detail_list(bool colour) : colour_(colour) {
    // nop
  }

  void add(const std::string& name, table_cell value) {
    width_ = std::max(width_, name.size());
    lines_.emplace_back(name, std::move(value));
  }

  std::string render() const {
    std::string text;
    for (const auto& [name, value] : lines_)
      text += painted(name, tone::heading, colour_)
              + std::string(width_ - name.size() + 2, ' ')
              + painted(printable(value.text), value.what, colour_) + "\n";
    return text;
  }

private:
  bool colour_;
  size_t width_ = 0;
  std::vector<std::pair<std::string, table_cell>> lines_;
};

} // namespace agora
