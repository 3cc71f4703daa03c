// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

// What `agora new` writes. The files are the user's afterwards, so a template
// prefers a line that is easy to edit to one that covers every project.

namespace agora::scaffold {

/// What the user has chosen. The folder's files decide what is empty or 0.
struct choices {
  std::string language;
  /// The image with the language's tools.
  std::string base;
  /// The image that runs the result, for templates with two stages.
  std::string final_base;
  uint32_t port = 0;
};

struct proposal {
  /// Each file's name and text.
  std::vector<std::pair<std::string, std::string>> files;
  /// One sentence for each thing that was inferred, and may be wrong.
  std::vector<std::string> assumptions;
};

/// Proposes a Dockerfile, a .dockerignore and a compose.yaml for the app in the
/// working directory. It changes nothing.
/// @returns what is missing or ambiguous, and the file or flag that settles it.
result<proposal> propose_files(const choices& chosen);

} // namespace agora::scaffold
