// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/instance_tracker.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/placement/reservation_handler.hpp"
#include "actors/frameworks/service/recovery/adoption_handler.hpp"

namespace agora::service {

inline constexpr auto recovering_text
  = "The cluster was restored from a backup, and waits for its agents to say "
    "what they run; `agora agents` shows which are missing";

/// Asks the master for the tasks that a restored backup lacks, and rebuilds
/// their records from the data that they carry.
class orphan_finder {
public:
  orphan_finder(service_context& context, instance_tracker& instances,
                reservation_handler& reservations, adoption_handler& adoptions)
    : context_(context),
      instances_(instances),
      reservations_(reservations),
      adoptions_(adoptions) {
    // nop
  }

  /// @param generation As in SUBSCRIBED.
  void subscribed(uint64_t generation);

  /// After loading, before the deployments resume.
  void resume();

  /// From a restore until the agents have reported. The state may lack running
  /// instances, so nothing may be launched, killed or published from it.
  bool is_recovering() const;

  /// @returns whether the event needs no other handling.
  bool take_event(const v1::scheduler::Event& event);

  /// Sees each update before the tracker. Holds back that of an unknown task,
  /// which would get it killed, until the master has said whether it is an
  /// orphan.
  /// @returns whether it is held back.
  bool defer(const v1::TaskStatus& update);

  void ask_if_due();

  std::optional<timestamp> next_deadline() const {
    return listing_ ? std::nullopt : ask_at_;
  }

private:
  using page = v1::scheduler::Event::Orphans;

  /// One pass through the master's list.
  struct listing {
    /// How many updates were deferred when it began.
    size_t updates = 0;
    /// The last task so far.
    std::string after = {};
    /// The orphans that got no record. They are left running.
    std::set<std::string> spared = {};
    /// The services that an operator wants adopted.
    std::set<std::string> approved = {};
    /// By instance: the tasks without recovery data.
    std::map<std::string, bare_instance> bare = {};
    /// Of the first page, as an agent may attach between two.
    bool unconfirmed = false;
  };

  void ask(listing pass);
  void take_page(const page& listed);
  void sort_orphan(const page::Orphan& orphan, listing& pass);
  void take_bare_instances(listing& pass);
  void take_confirmation(bool unconfirmed);
  /// @returns its instance; null if that has ended, or cannot be rebuilt.
  const instance* take_orphan(const page::Orphan& orphan);
  void rebuild(const task_name& name, RecoveryData data);
  void stop_replacement(service_entry& service, const InstanceRecord& orphan);
  bool predates_restore(const instance& which) const;
  void rebuild_reservation(const std::string& id, ReservationRecord record);
  void finish(const listing& done);
  void track(const v1::TaskStatus& update);
  instance* find_instance(const task_name& name) const;

  service_context& context_;
  instance_tracker& instances_;
  reservation_handler& reservations_;
  adoption_handler& adoptions_;
  /// 0 under a master that cannot list orphans.
  uint64_t generation_ = 0;
  std::optional<timestamp> ask_at_;
  std::optional<listing> listing_;
  std::vector<v1::TaskStatus> deferred_;
};

} // namespace agora::service
