// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/words.hpp"

#include "agora/session/credentials.pb.h"

#include <string_view>

// What masters and the admin tool agree on about single sign-on.

namespace agora {

/// A client without a token knows only the masters' session ports, where it
/// gets no session. If it shows this in place of a token, the refusal ends with
/// `login_url_mark` and the master's web URL.
inline constexpr std::string_view login_url_inquiry = "where_to_log_in";
inline constexpr std::string_view login_url_mark = "log in at ";

/// Ends the refusal of a login that is no longer valid.
inline constexpr const char* login_renewal_hint
  = "; log in again with `agora login --sso`, or in the web UI";

/// With a subject behind it, the name of a revocation whose time says when a
/// login of that person was last revoked. No id has a colon.
inline constexpr const char* revoked_person_prefix = "sso:";

/// Orders the levels of people: a higher one may do all that a lower one may.
/// 0 for any other level.
inline int rank_of(session::Principal::Level level) {
  switch (level) {
    case session::Principal::ADMIN:
      return 3;
    case session::Principal::OPERATOR:
      return 2;
    case session::Principal::VIEWER:
      return 1;
    default:
      return 0;
  }
}

/// Whether `url` has HTTPS, or HTTP on loopback.
inline bool is_provider_url(std::string_view url) {
  auto parts = split_words(url, "/");
  if (!is_token(url, ":/.-_~%[]?=&+,;", 1024) || parts.size() < 2)
    return false;
  auto host = parts[1].substr(0, parts[1].find(':'));
  return url.starts_with("https://")
         || (url.starts_with("http://")
             && (host == "127.0.0.1" || host == "localhost"));
}

} // namespace agora
