// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <string>
#include <string_view>

namespace agora {

/// Turns the bytes of a stream into those on its socket, and back. It does no
/// I/O, and takes one call at a time. A plaintext stream has none.
class transport {
public:
  virtual ~transport() = default;

  /// Appends to `wire`.
  /// @returns errc::session_lost: the connection has to end.
  virtual status encode(std::string_view plain, std::string& wire) = 0;

  /// Takes all of `wire`, and appends what is complete to `plain`. Fails
  /// likewise.
  virtual status decode(std::string_view wire, std::string& plain) = 0;
};

} // namespace agora
