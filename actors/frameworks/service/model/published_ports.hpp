// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/definitions.pb.h"

#include <optional>
#include <string>
#include <vector>

namespace agora::service {

/// One item of an app's `publish`.
struct published_port {
  /// On the balancers' public addresses.
  uint16_t number = 0;
  bool is_udp = false;
  /// A port in the container, or the name of one of the app's ports.
  std::string target = {};

  [[nodiscard]] const char* protocol() const {
    return is_udp ? "udp" : "tcp";
  }

  /// "51820/udp".
  [[nodiscard]] std::string name() const {
    return std::to_string(number) + "/" + protocol();
  }

  /// The index of the port that it leads to, or -1.
  [[nodiscard]] int index_in(const App& app) const;
};

/// Reads "PORT[:TARGET][/tcp|/udp]".
std::optional<published_port> parse_published_port(const std::string& text);

/// The valid ones.
std::vector<published_port> published_ports_of(const App& app);

} // namespace agora::service
