// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/verification/placement_table.hpp"

namespace agora::discovery {

/// Who reports changes of the placements.
enum class fact_source {
  root,
  masters,
  /// Neither, perhaps only for a failover.
  interrupted,
  /// Neither, for longer. Then only catalogs tell that the port of an
  /// unreachable instance has passed to a task that must not get its requests.
  lost,
};

/// With an instance's id, it makes catalog::Facts::Task::instance.
std::string instance_key_prefix(const std::string& tenant,
                                const catalog::Definition& app);

/// One pass over the instances of one service. A listed port is accepted if:
///
/// - a reachable task of that instance has it, which *confirms* it;
/// - nobody reports placements, an agent offers it, and it is not known to be
///   in use, so that tenants can still heal;
/// - no other task has it, and its own task is unreachable or it was accepted
///   before. The masters may lack a task that serves, as after a restore.
///
/// On a named network, the task's address is checked in place of its ports.
class instance_filter {
public:
  /// How long an instance stays without a task while its agent is connected.
  static constexpr std::chrono::seconds grace_period{60};
  /// The topic of answers that depend on the fact_source.
  static constexpr auto root_topic = "";

  /// By instance id, the end of its grace period.
  using deadline_map = std::map<std::string, steady_time>;

  /// @param earlier The `deadlines` of the service's last pass.
  instance_filter(const placement_table& placed, fact_source source,
                  deadline_map earlier, steady_time now)
    : placed_(placed),
      source_(source),
      earlier_(std::move(earlier)),
      now_(now) {
    // nop
  }

  /// Removes the instances and ports that are not accepted.
  /// @param tenant Empty for the administrator's services, which only lose the
  ///               ports that have passed to another task.
  /// @param before The result of the last pass.
  void apply(catalog::Service& service, const std::string& tenant,
             const catalog::Service& before);

  /// What the result depends on; see placement_table.
  std::set<std::string> topics;
  deadline_map deadlines;

private:
  bool check_tenants(const std::string& key, catalog::Instance& one,
                     const catalog::Instance* before);
  bool check_address(const std::string& key, catalog::Instance& one,
                     const catalog::Instance* before);
  bool has_lost_address(const std::string& key, const catalog::Instance& one,
                        bool is_confirmed);
  void check_administrators(const std::string& key, catalog::Instance& one);
  bool accepts(const std::string& key, const catalog::Instance& one,
               uint32_t port, const catalog::Instance* before);
  bool is_plausible(const std::string& key, const catalog::Instance& one,
                    uint32_t port);
  bool is_reused(const std::string& key, const std::string& host,
                 uint32_t port);
  bool is_in_grace(const catalog::Instance& one);
  void correct_agent_port(catalog::Instance& one,
                          const catalog::Instance* before);

  const placement_table& placed_;
  fact_source source_;
  deadline_map earlier_;
  steady_time now_;
};

} // namespace agora::discovery
