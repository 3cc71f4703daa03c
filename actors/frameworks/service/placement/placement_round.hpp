// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/placement_planner.hpp"
#include "actors/frameworks/service/configuration/address_lists.hpp"
#include "actors/frameworks/service/placement/launch_demand.hpp"
#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

/// One service during one round of offers.
struct contender {
  service_entry& service;
  const Spec& spec;
  launch_demand& demand;
  kit::placement_planner planner;
  /// Of a resident service: its reservations without an instance, and how many
  /// more it may make.
  std::vector<std::string> idle = {};
  size_t room = 0;
  /// Of a numbered app: the numbers for instances on new places.
  std::set<uint32_t> numbers = {};
  address_lists addresses = {};
  bool is_old = false;
  /// See InstanceRecord.
  timestamp trial = 0;
  /// See InstanceRecord.
  bool awaits_answer = false;
  /// It has declined an offer that fits, and waits for a better one.
  bool is_deferred = false;
};

/// The managed framework of the service `id`; null if there is none.
const v1::FrameworkStatus* child_of(const service_table& table,
                                    const std::string& id);

/// Applies plans to one batch of offers: stores the instances and their
/// reservations, and adds the operations that launch them.
class placement_round {
public:
  placement_round(service_context& context,
                  const v1::scheduler::Event::Offers& batch);

  bool is_full() const;

  /// Whether an offer in `role` that is for no demand has this much left.
  bool has_left(const std::string& role, const kit::scalar_amounts& amounts);

  /// @returns false if no offer fits.
  bool place_one(contender& who);

  std::vector<kit::open_offer> offers;
  /// What each offer has of the framework's reservations, by their ids.
  std::vector<std::map<std::string, resources>> own;

private:
  bool try_return(contender& who, size_t offer);
  void launch_new(contender& who, kit::placement& placed);
  void launch_resident(contender& who, const kit::placement& placed,
                       const std::string& reservation,
                       std::vector<v1::Offer::Operation> operations);
  void launch(contender& who, const kit::placement& placed);
  v1::Offer::Operation make_launch(contender& who, const kit::placement& placed,
                                   InstanceRecord& record) const;
  void note_unused(contender& who, kit::refusal refused) const;

  service_context& context_;
  size_t backlog_;
  /// What has_left() has denied, by role. Offers only shrink during a round.
  std::map<std::string, std::set<kit::scalar_amounts>> too_large_;
};

} // namespace agora::service
