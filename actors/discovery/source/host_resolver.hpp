// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/source_update.hpp"

namespace agora::discovery {

/// Gives instances the IP address of their host, which proxies need for a
/// change at run time. It blocks while a name server answers.
class host_resolver {
public:
  /// Leaves the address empty where a name cannot be resolved.
  void resolve(source_update& update);

  /// When a new snapshot should be resolved, because a lookup has failed.
  std::optional<steady_time> retry_at;

private:
  struct entry {
    std::string address;
    steady_time expires_at;
  };

  const std::string& address_of(const std::string& host, steady_time now);

  std::map<std::string, entry> cache_;
};

} // namespace agora::discovery
