// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/placement/offer_balance.hpp"
#include "actors/frameworks/service/state/service_context.hpp"
#include "runtime/resources/resources.hpp"

#include "agora/v1/operations.pb.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace agora::service {

/// Keeps the reservations of resident services. A record is stored before its
/// RESERVE is sent, and erased only once the master has confirmed the release,
/// so a crash leaks nothing. A lost task or agent never releases anything.
///
///     (planned) --RESERVE finished--> ACTIVE <--scaling--> SUSPENDED
///         |                             '--wipe, or service deleted--.
///         '--launch dropped--> (erased) <--UNRESERVE finished-- RELEASING
///
/// A restore makes an erased or RELEASING one what it was before the deletion.
class reservation_handler {
public:
  explicit reservation_handler(service_context& context) : context_(context) {
    // nop
  }

  /// After loading.
  void resume();

  /// Takes in the status of an operation, and acknowledges it.
  void take_status(const v1::OperationStatus& update);

  /// Call it before the instance tracker gets the update.
  /// @returns whether that was the answer to a question about an agent.
  bool take_update(const v1::TaskStatus& update);

  /// Suspends and resumes reservations until the active ones are as many as the
  /// instances that `spec` wants.
  /// @returns how many instances can be launched now.
  size_t review(const service_entry& service, const Spec& spec);

  /// The active reservations of a service that no instance runs on.
  std::vector<std::string> idle_of(const service_entry& service) const;

  /// The numbers of a numbered app that no instance and no reservation holds.
  std::set<uint32_t> unreserved_numbers(const service_entry& service,
                                        const Spec& spec) const;

  /// How many more reservations a service may make.
  size_t room_of(const service_entry& service, const Spec& spec) const;

  /// Has its volumes destroyed and its resources unreserved, as soon as no
  /// instance runs on it.
  /// @param retains The agent keeps the data for a restore.
  void release(const std::string& id, bool retains = false);

  /// Releases one of a deleted service. A wipe that has begun stays final.
  void retain(const std::string& id);

  /// Brings back a reservation of a deleted service.
  void restore(const std::string& id, const ReservationRecord& kept);

  /// The operations that restore volumes on an offer's agent. They do not wait
  /// for a launch, or the data of a suspended instance would expire.
  std::vector<v1::Offer::Operation>
  take_restores(const v1::Offer& offer,
                const std::map<std::string, resources>& own,
                kit::offer_balance& balance);

  /// Notes the reservations that have moved to an offer's agent.
  void follow(const v1::Offer& offer,
              const std::map<std::string, resources>& own);

  /// Call it when a move or a restore of volumes may have ended.
  void review_transfers();

  /// Takes out of `own` the idle reservations that an offer has only in part: a
  /// pod's resources come back container by container. A difference that lasts
  /// is from an operator's change or a failed resize, and is accepted.
  void drop_partial(const v1::Offer& offer,
                    std::map<std::string, resources>& own);

  /// The operations that release what is due on an offer. They include what has
  /// no record, which only an operator or a bug can have made.
  /// @param own What the offer has of each reservation.
  std::vector<v1::Offer::Operation>
  take_releases(const v1::Offer& offer,
                const std::map<std::string, resources>& own);

  /// The roles in which releases, restores or moves wait for an offer.
  std::set<std::string> releasing_roles() const;

  /// Asks the master where the reservations are that wait for an offer.
  void ask_if_due();

  std::optional<timestamp> next_deadline() const {
    return waiting_.empty() ? std::nullopt : std::optional{ask_at_};
  }

  /// Why a volume is smaller than its definition.
  struct growth_wait {
    std::string path;
    /// The definition's, in MiB.
    uint32_t size = 0;
    std::string obstacle = {};
    /// The master has refused, and waiting alone will not change that.
    bool is_refused = false;
    timestamp ask_at = 0;

    [[nodiscard]] std::string text() const;
  };

  /// Asks the master to grow the volumes that are smaller than the target's.
  /// @returns when to call it again; nothing once all have grown.
  std::optional<timestamp> review_growth(const service_entry& service);

  void take_growth(const v1::VolumeGrown& answer);

  /// Asks again at once, after a subscription or because the user may have made
  /// room.
  void retry_growth();

  /// A refused one if there is any; null if no volume of the service waits.
  const growth_wait* growth_of(const std::string& service) const;

  bool is_in_use(const ReservationRecord& record) const;

  /// Whether its agent was last offered without one of its volumes, or is gone
  /// with those that were to be restored.
  bool lacks_volumes(const std::string& id) const {
    return lacking_volumes_.contains(id);
  }

private:
  static constexpr timestamp agent_question_pause = 5'000;

  void probe(const std::set<std::string>& ids);
  void take_probe(const v1::TaskStatus& answer);
  /// Drops what was planned for an instance that has ended.
  /// @returns whether the reservation still has a record.
  bool drop_ended_plan(const std::string& id);
  /// A RESERVE has finished.
  void confirm(const v1::OperationStatus& update);
  /// An UNRESERVE has finished.
  void confirm_release(const std::string& id);
  /// Whether a RETAIN or RESTORE may be sent now; if so, the next must wait.
  bool take_attempt(const std::string& id);
  /// Has the volumes restored that stay out of offers. An orphan has displaced
  /// them from the log, or no running task has told of them.
  void restore_absent(const v1::Offer& offer,
                      const std::map<std::string, resources>& own);
  /// Notes the added volumes that an instance runs on.
  void note_used_volumes(const service_entry& service, const std::string& id);
  void ask_to_grow(const std::string& id, int index, growth_wait& wait);
  void save(const std::string& id);
  void forget(const std::string& id);

  service_context& context_;
  /// Idle or releasing, and so dependent on an offer of their agent.
  std::set<std::string> waiting_;
  /// The first and last of an unbroken series of offers of an agent.
  struct offer_span {
    timestamp first = 0;
    timestamp last = 0;
  };

  std::map<std::string, offer_span> releasing_;
  std::map<std::string, timestamp> partial_since_;
  std::map<std::string, timestamp> absent_since_;
  std::set<std::string> lacking_volumes_;
  /// Restored, and not yet offered with their volumes.
  std::set<std::string> restoring_;
  /// Of their new agents, only the ids are known until those are offered.
  std::set<std::string> moved_;
  std::map<std::string, timestamp> retry_at_;
  timestamp ask_at_ = 0;
  /// By service and persistence id.
  std::map<std::string, std::map<std::string, growth_wait>> growing_;
};

} // namespace agora::service
