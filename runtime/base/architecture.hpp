// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/utsname.h>

#include <string>
#include <string_view>
#include <utility>

namespace agora {

/// This machine's architecture, as images name it: amd64, arm64, ...
inline std::string host_architecture() {
  utsname host{};
  ::uname(&host);
  std::string machine = host.machine;
  for (auto [kernel, image] : {std::pair{"x86_64", "amd64"},
                               {"aarch64", "arm64"},
                               {"armv", "arm"},
                               {"i686", "386"},
                               {"loongarch64", "loong64"}})
    if (machine.starts_with(kernel))
      return image;
  return machine;
}

/// Schedulers of other releases look for this in a status, so it never changes.
inline constexpr std::string_view architecture_marker
  = "this agent's architecture is ";

/// Why an image for `wanted` cannot start on this machine.
inline std::string architecture_mismatch(const std::string& wanted) {
  return "the image is for " + wanted + ", and "
         + std::string{architecture_marker} + host_architecture();
}

/// The agent's architecture if `text` quotes a mismatch; otherwise empty.
inline std::string architecture_in(std::string_view text) {
  constexpr size_t name_bytes = 32;
  auto at = text.rfind(architecture_marker);
  if (at == std::string_view::npos)
    return {};
  auto name = text.substr(at + architecture_marker.size(), name_bytes);
  return std::string{name.substr(
    0, name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_"))};
}

} // namespace agora
