// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/published_ports.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

namespace agora::service {

int published_port::index_in(const App& app) const {
  for (int i = 0; i < app.port_definitions_size(); ++i)
    if (const auto& port = app.port_definitions(i);
        port.protocol().find(protocol()) != std::string::npos
        && (port.name() == target
            || (port.container_port() != 0
                && std::to_string(port.container_port()) == target)))
      return i;
  return -1;
}

std::optional<published_port> parse_published_port(const std::string& text) {
  constexpr size_t port_name_bytes = 63;
  auto ports = text.substr(0, text.find('/'));
  auto protocol = ascii_lower(text.substr(ports.size()));
  auto colon = ports.find(':');
  published_port made{0, protocol == "/udp", ports.substr(colon + 1)};
  if (!read_decimal(ports.substr(0, colon), made.number) || made.number == 0
      || !is_token(made.target, "-", port_name_bytes)
      || !(made.is_udp || protocol.empty() || protocol == "/tcp"))
    return std::nullopt;
  return made;
}

std::vector<published_port> published_ports_of(const App& app) {
  std::vector<published_port> all;
  for (const auto& text : app.publish())
    if (auto one = parse_published_port(text))
      all.push_back(std::move(*one));
  return all;
}

} // namespace agora::service
