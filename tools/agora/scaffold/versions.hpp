// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace agora::scaffold {

/// The version for an image's tag: the first of `series` that `range` admits,
/// or else a version that the range itself names, as "3.12.4" does. Empty if
/// there is none, or the range is not understood.
/// @param range In the syntax of npm, pip, Poetry or Bundler.
/// @param series Such as "3.15 3.14", newest first. Each stands for its latest
///               patch, as an image's tag does.
std::string choose_version(std::string_view range, std::string_view series);

} // namespace agora::scaffold
