// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

// What a definition may have as the source of a secret:
//
//   shop/key              a secret
//   shop/key@7.ab12.c3    the version of it that one `up` has sent
//   shop/=user:${PW}@db   a template, which the master fills in at a launch
//
// A template's secrets lie below its prefix, here shop/PW. So whoever may name
// the prefix may name them, and access checks need not know templates.

namespace agora {

inline constexpr char secret_version_mark = '@';

inline constexpr std::string_view secret_template_mark = "/=";

/// @param reference A secret, with or without a version.
std::string_view secret_of(std::string_view reference);

/// Empty if it has none.
std::string_view version_of_secret(std::string_view reference);

/// Either plain text, or a secret with or without a version.
struct secret_part {
  std::string text;
  bool is_reference = false;
};

/// A source that is no template is one reference, without a leading slash. In a
/// template, $$ stands for $.
std::vector<secret_part> parts_of_secret_source(std::string_view source);

/// The references among those parts.
std::vector<std::string> references_in(std::string_view source);

} // namespace agora
