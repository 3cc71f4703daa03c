// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <spdlog/fmt/fmt.h>

#include <string>

namespace agora::discovery {

/// Collects the lines of a HAProxy configuration.
class config_writer {
public:
  template <class... Args>
  void line(fmt::format_string<Args...> format, Args&&... args) {
    auto made = fmt::format(format, std::forward<Args>(args)...) + "\n";
    text += made;
    without_servers += made;
  }

  std::string text;
  std::string without_servers;
};

} // namespace agora::discovery
