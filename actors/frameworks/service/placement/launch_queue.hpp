// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/placement/launch_demand.hpp"
#include "actors/frameworks/service/placement/reservation_handler.hpp"
#include "actors/frameworks/service/placement/role_subscription.hpp"
#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

struct contender;

/// Places waiting instances on offers, and asks for offers only while some
/// wait. Services take turns, and each spreads over the agents on offer.
class launch_queue {
public:
  launch_queue(service_context& context, reservation_handler& reservations)
    : context_(context), reservations_(reservations) {
    // nop
  }

  /// Says how many instances of `spec` a service lacks.
  /// @param delayed Its backoff, or an address that it waits for, forbids
  ///        launching them now.
  void set_demand(const std::string& id, const Spec* spec, size_t count,
                  bool delayed);

  /// Accepts or declines each offer. Instances are stored before they launch.
  void take_offers(const v1::scheduler::Event::Offers& offers);

  /// The DECLINE calls and those of role_subscription, which wait for no
  /// commit.
  std::vector<v1::scheduler::Call> take_calls();

  /// The master may have forgotten or ignored what was asked for.
  void resubscribed();

  const std::map<std::string, launch_demand>& demands() const {
    return demands_;
  }

private:
  /// @returns whether it was ready.
  bool unready(const std::string& id);
  contender make_contender(const std::string& id);

  service_context& context_;
  reservation_handler& reservations_;
  std::map<std::string, launch_demand> demands_;
  /// The demands that are not delayed, each with its role.
  std::map<std::string, std::string> ready_;
  std::set<std::string> ready_daemons_;
  /// How many of them each role has.
  std::map<std::string, size_t> ready_roles_;
  /// Where the next round begins, among services and among offers.
  std::string last_served_;
  size_t next_offer_ = 0;
  role_subscription roles_{context_.table.scope.role};
  std::vector<v1::scheduler::Call> calls_;
};

} // namespace agora::service
