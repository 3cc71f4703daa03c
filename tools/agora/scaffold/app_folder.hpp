// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace agora::scaffold {

/// The files of the app in the working directory. A missing file is empty, and
/// so is an unreadable one, which also sets `failure`.
class app_folder {
public:
  /// As UTF-8 with LF, however it was saved.
  std::string text(const std::string& name);

  /// Trimmed, without comments and empty lines.
  std::vector<std::string> lines(const std::string& name);

  /// Whether the file has any of `parts`.
  bool mentions(const std::string& name,
                const std::vector<std::string_view>& parts);

  /// The string of a one-line `key = "value"` in a table of a TOML file.
  std::string toml_string(const std::string& name, std::string_view table,
                          std::string_view key);

  /// The first failure to read a file.
  status failure;
};

/// The paths that exist, in the order of `patterns`: globs between spaces.
std::vector<std::string> find_files(std::string_view patterns);

bool has_file(std::string_view patterns);

} // namespace agora::scaffold
