// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"

#include <gmock/gmock.h>

namespace agora::discovery {

/// By the key's part after "HAPROXY_".
using sample_labels = std::map<std::string, std::string>;

/// An app of the framework "f" with one port, and one ready instance.
inline catalog::Service sample(const std::string& id,
                               const sample_labels& labels = {},
                               int64_t claimed_at = 1, uint32_t port = 0) {
  catalog::Service made;
  made.set_framework("f");
  auto& definition = *made.mutable_definition();
  definition.set_id(id);
  definition.set_claimed_at(claimed_at);
  definition.add_ports()->set_service_port(port);
  for (const auto& [key, value] : labels) {
    auto& label = *definition.add_labels();
    label.set_key("HAPROXY_" + key);
    label.set_value(value);
  }
  auto& one = *made.add_instances();
  one.set_id(id + "-1");
  one.set_state(catalog::Instance::READY);
  one.set_host("agent");
  one.set_address("10.0.0.1");
  one.add_ports(31'000);
  return made;
}

} // namespace agora::discovery
