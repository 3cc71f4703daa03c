// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"

#include <array>
#include <unistd.h>

namespace agora {

/// Where others reach a server that listens on `host`: there, or by the
/// machine's name if that is everywhere.
inline std::string public_host(const std::string& host) {
  if (!means_all_addresses(host))
    return host;
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return name.data();
}

} // namespace agora
