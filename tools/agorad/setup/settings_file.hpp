// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <map>
#include <set>
#include <string>

// Changes to a node's settings file that keep the operator's lines.

namespace agora::setup {

/// By names in lower case, with dashes.
using setting_map = std::map<std::string, std::string>;

/// @param origin Names the text in errors.
/// @returns errc::invalid_config for a line that is no setting.
result<setting_map> settings_in(std::string_view text,
                                const std::string& origin);

/// `text` without the lines that set one of `names`.
std::string without_settings(std::string_view text,
                             const std::set<std::string>& names);

/// `text` with `values` in place of the lines that set the same names.
/// @returns errc::invalid_config for a value that a file cannot hold.
result<std::string> with_settings(std::string_view text,
                                  const setting_map& values);

/// The name under which a setting_map has a setting.
std::string canonical_name(std::string_view written);

} // namespace agora::setup
