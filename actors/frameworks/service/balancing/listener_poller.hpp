// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

/// How the instance listens on the port `index` of `launched`; unset while its
/// agent has not said.
std::optional<listening> listening_of(const instance& one, const Spec& launched,
                                      int index);

/// Whether nobody can say what the instance listens on, as with a custom
/// executor. It then gets the benefit of the doubt.
bool is_opaque(const instance& one, const Spec& launched);

/// Asks the agents what instances listen on: those that have promised a port,
/// and all of a service while one of them awaits an answer. It asks often while
/// a port is still closed, and every 20 s afterwards.
class listener_poller {
public:
  explicit listener_poller(service_context& context) : context_(context) {
    // nop
  }

  /// Follows a change of the service or its instances.
  void review(service_entry& service);

  void take(const v1::Usage& answer);

  void ask_if_due();

  std::optional<timestamp> next_deadline() const;

private:
  void schedule(const std::string& id, instance& one);
  void note_ports(service_entry& service, instance& one) const;

  service_context& context_;
  /// With the ids of instances. An entry may be outdated.
  std::set<std::pair<timestamp, std::string>> queue_;
  /// After a full request: a failover must not flood the agents.
  timestamp paused_until_ = 0;
};

} // namespace agora::service
