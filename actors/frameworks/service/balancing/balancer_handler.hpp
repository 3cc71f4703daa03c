// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_context.hpp"

#include <span>

namespace agora::service {

/// What a balancer has reported about the service `id`.
std::span<const catalog::Finding> findings_about(const balancer& from,
                                                 const std::string& id);

/// Whether an output of the balancer does not route to the service `id`.
/// @param port An index; -1 for the whole service.
bool leaves_out(const balancer& one, const std::string& output,
                const std::string& id, int port = -1);

/// Whether it is a proxy that runs, if perhaps with an older configuration.
bool is_running_proxy(const catalog::Report::Output& output);

/// The balancers whose proxies route to a service.
struct routers {
  /// Those that report, by name.
  std::map<std::string, const balancer*> live;
  /// The name of one that may route to it, and does not report; or empty.
  std::string silent;
  /// The same for one that has had no time yet to find a new scheduler.
  std::string awaited;
};

/// Continues the id of an app that only silent balancers may route.
inline std::string silent_balancer_text(const std::string& name) {
  return "may not be reachable: no balancer reports on it; start balancer "
         + name + ", or remove it with DELETE /agora/balancers/" + name;
}

/// Keeps the list of discovery processes that drains wait for. Each holds a
/// lease that its reports renew, so that a proxy whose discovery process
/// restarts is still waited for.
class balancer_handler {
public:
  static constexpr timestamp lease = 30'000;
  static constexpr size_t balancers_limit = 256;

  explicit balancer_handler(service_context& context) : context_(context) {
    // nop
  }

  /// Without a master, the scheduler refuses reports. No lease and no drain
  /// may run out then, or kills would stop waiting for a working balancer.
  void suspend() {
    is_suspended_ = true;
  }

  bool is_suspended() const {
    return is_suspended_;
  }

  /// After each subscription: gives each balancer a new lease, and the time to
  /// hear of the drains that are open.
  void resume();

  /// Registers the balancer if it is new.
  /// @returns errc::limit_reached; errc::already_exists if another process has
  ///          the name; or errc::conflict if the report lacks the
  ///          findings and this scheduler has none of that balancer.
  status take_report(const std::string& name, const catalog::Report& report);

  /// Whether it has reported to this scheduler a moment ago.
  bool is_connected(const balancer& one) const;

  /// @param is_routed Whether an output of a balancer is meant.
  routers routers_with(
    const std::function<bool(const balancer&, const std::string&)>& is_routed)
    const;

  /// The last event of the catalog that all working outputs have applied.
  uint64_t applied_sequence(const std::string& epoch) const;

  /// Forgets a balancer, also a lost one.
  void remove(const std::string& name);

  /// Removes the balancers whose lease is over. Those with a proxy are kept as
  /// lost, or a canary behind that proxy would pass by health alone.
  void expire();

  std::optional<timestamp> next_deadline() const;

private:
  void take_reaches(balancer& from, const catalog::Report& report);
  void unregister(const std::string& name);
  /// Restarts the drain timeout of an instance that a balancer still needs.
  void extend_drain(const std::string& id);

  service_context& context_;
  bool is_suspended_ = false;
};

} // namespace agora::service
