// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace agora {

/// The keys that lead to a value. `list_item` stands for any item of a list.
using key_path = std::span<const std::string>;

inline constexpr const char* list_item = "[]";

/// A string value of a JSON text.
struct json_string {
  key_path path;
  /// Without escapes. Like `path`, it is valid only during the visit.
  std::string_view value;
  /// The part of the text that spells it, with the quotes.
  std::string_view source;
};

/// Visits the strings of `text` in their order. It builds no document, so a
/// large text needs no further memory.
/// @returns errc::malformed_message.
status visit_json_strings(std::string_view text,
                          const std::function<void(const json_string&)>& visit);

} // namespace agora
