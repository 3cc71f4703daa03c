// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/agent/protected_ports.hpp"

#include "runtime/base/words.hpp"
#include "runtime/resources/text_reader.hpp"
#include "tools/agorad/http_listener.hpp"
#include "tools/agorad/services/services_node.hpp"

namespace agora {

namespace {

std::string node_ports(const agent_node_settings& settings) {
  const auto& common = settings.common;
  auto text = std::to_string(common.http_listen ? common.http_listen->port
                                                : agent_http_port);
  auto add = [&](uint16_t port) {
    text += "," + std::to_string(port);
  };
  add(common.listens_at().port);
  add(master_http_port);
  for (const auto& master : settings.masters) {
    add(master.port);
    // Elsewhere, a task is more likely to use this port than a root is.
    if (is_loopback(master.host) || master.host == common.listens_at().host
        || master.host == common.advertised_at(0).host)
      add(services_node_settings{}.common.listen_by_default.port);
  }
  return text;
}

} // namespace

result<ranges> protected_ports(const agent_node_settings& settings) {
  const auto& given = settings.isolation.protected_ports;
  ranges all;
  for (const auto& part :
       split_words(given.empty() ? node_ports(settings) : given, ", ")) {
    auto text = "[" + part;
    text += part.find('-') == std::string::npos ? "-" + part + "]" : "]";
    text_reader reader{text, errc::invalid_config};
    auto ports = reader.read_ranges();
    if (!ports || !reader.at_end()
        || ports->intervals().back().last > UINT16_MAX)
      return fail(errc::invalid_config,
                  "protected-ports: " + quoted_excerpt(part)
                    + " is not a port, or a range such as 10000-10999");
    all = all.united(*ports);
  }
  return all;
}

} // namespace agora
