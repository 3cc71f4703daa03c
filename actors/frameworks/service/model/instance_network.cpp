// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/instance_network.hpp"

#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::service {

std::string routed_address(const App& app, const InstanceRecord& record) {
  auto found = std::ranges::find(record.addresses(), routed_network(app),
                                 &InstanceRecord::Address::network);
  return found != record.addresses().end() ? found->ip() : "";
}

void take_addresses(const v1::TaskStatus& update, InstanceRecord& record) {
  constexpr int addresses_limit = 32;
  constexpr size_t name_bytes = 256;
  InstanceRecord reported;
  for (const auto& network : update.container_status().network_infos()) {
    for (const auto& one : network.ip_addresses()) {
      if (!is_token(one.ip_address(), ".:", 64)
          || reported.addresses_size() == addresses_limit)
        continue;
      auto& address = *reported.add_addresses();
      address.set_ip(one.ip_address());
      if (is_token(network.name(), "._-", name_bytes))
        address.set_network(network.name());
    }
  }
  // An agent's own address must not replace that of a named network.
  auto is_named = [](const InstanceRecord& of) {
    return !of.addresses().empty() && of.addresses(0).has_network();
  };
  if (is_named(reported)
      || (!is_named(record) && !reported.addresses().empty()))
    record.mutable_addresses()->Swap(reported.mutable_addresses());
}

json_array ip_addresses_view(const InstanceRecord& record) {
  return to_json_array(record.addresses(), [](const auto& one) {
    auto is_ipv4 = one.ip().find(':') == std::string::npos;
    return json_object{{"ipAddress", one.ip()},
                       {"protocol", is_ipv4 ? "IPv4" : "IPv6"}};
  });
}

json_array host_ports_view(const InstanceRecord& record) {
  json_array ports;
  for (auto port : record.ports())
    if (port != 0)
      ports.emplace_back(port);
  return ports;
}

} // namespace agora::service
