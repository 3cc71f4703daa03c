// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/dockerfile.hpp"

#include "runtime/base/text_file.hpp"

#include <filesystem>

namespace agora::compose {

result<std::string> dockerfile_of(const json_value& build) {
  constexpr size_t bytes_limit = size_t{1} << 20;
  if (const auto& text = build["dockerfile_inline"]; !text.is_null())
    return text.text();
  return read_text_file(std::filesystem::path{build["context"].text()}
                          / build["dockerfile"].text(),
                        bytes_limit);
}

} // namespace agora::compose
