// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/configuration/address_lists.hpp"
#include "actors/frameworks/service/placement/constraint_matcher.hpp"
#include "actors/frameworks/service/placement/launch_demand.hpp"
#include "actors/frameworks/service/placement/reservation_planner.hpp"

namespace agora::service {

/// An offer, and what has been placed on it so far.
struct open_offer {
  const v1::Offer* offer;
  offer_balance balance;
  /// What it has of each of the framework's reservations.
  std::map<std::string, resources> own = {};
  std::vector<v1::Offer::Operation> launches = {};
  size_t bytes = 0;
  size_t other_operations = 0;
  size_t other_bytes = 0;

  void add_operations(std::vector<v1::Offer::Operation> operations) {
    for (auto& operation : operations) {
      ++other_operations;
      other_bytes += launches.emplace_back(std::move(operation)).ByteSizeLong();
    }
  }

  bool is_for(const launch_demand& demand) const {
    return offer->allocation_info().role() == demand.role;
  }

  bool has_room_for(const App& app) const;
};

/// One service during one round of offers.
struct contender {
  service_entry& service;
  const Spec& spec;
  launch_demand& demand;
  scalar_amounts needed;
  constraint_matcher constraints;
  size_t next_offer;
  /// Of a resident service: its reservations without an instance, and how many
  /// more it may make.
  std::vector<std::string> idle = {};
  size_t room = 0;
  /// Of a numbered app: the numbers for instances on new places.
  std::set<uint32_t> numbers = {};
  /// Of a daemon app: the agents that lack it.
  std::set<std::string> vacant = {};
  address_lists addresses = {};
  bool is_old = false;
  /// See InstanceRecord.
  timestamp trial = 0;
  /// The agents of its unreachable instances. One that is offered has returned,
  /// and the update about its instance is on the way.
  std::set<std::string> returning = {};

  // What this round has learned.
  std::set<const open_offer*> unfit = {};
  /// No offer can be less crowded than the last one that was chosen.
  crowding least = {};
  /// How many more may be placed without asking the survey.
  size_t credit = 0;
  bool is_surveyed = false;
  /// It has declined an offer that fits, and waits for a better one.
  bool is_deferred = false;

  bool wants(const open_offer& open) const {
    return open.is_for(demand)
           && !returning.contains(open.offer->agent_id().value())
           && (!spec.app().daemon()
               || vacant.contains(open.offer->agent_id().value()));
  }

  /// `Record` is that of an instance or a reservation.
  template <class Record>
  void assign_number(Record& record) {
    if (spec.app().numbered())
      record.set_number(numbers.extract(numbers.begin()).value());
  }
};

/// The managed framework of the service `id`; null if there is none.
const v1::FrameworkStatus* child_of(const service_table& table,
                                    const std::string& id);

/// Places instances on one batch of offers.
class placement_round {
public:
  placement_round(service_context& context,
                  const v1::scheduler::Event::Offers& batch);

  bool is_full() const;

  /// @returns false if no offer fits.
  bool place_one(contender& who);

  std::vector<open_offer> offers;

private:
  static bool fits_anew(const contender& who, const open_offer& on);

  std::string new_id(const contender& who);

  /// The least crowded offer that fits; null if none does.
  open_offer* choose(contender& who);

  bool should_defer(contender& who);

  bool try_return(contender& who, open_offer& on);

  bool try_new_place(contender& who, open_offer& on);

  void launch_resident(contender& who, open_offer& on, const std::string& id,
                       const std::string& reservation, reservation_plan plan);

  void launch(contender& who, open_offer& on, const std::string& id,
              const allotment& given);

  v1::Offer::Operation make_launch(contender& who, const std::string& id,
                                   const resources& amount,
                                   InstanceRecord& record) const;

  void note_unused(contender& who, const open_offer& open,
                   bool in_detail) const;

  service_context& context_;
  size_t backlog_;
};

} // namespace agora::service
