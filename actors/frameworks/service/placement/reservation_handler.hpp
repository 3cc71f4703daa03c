// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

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
  void release(const std::string& id);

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

  /// The roles in which releases wait for an offer.
  std::set<std::string> releasing_roles() const;

  /// Asks the master whether the agents that are waited for are gone.
  void ask_if_due();

  std::optional<timestamp> next_deadline() const {
    return waiting_.empty() ? std::nullopt : std::optional{ask_at_};
  }

  bool is_in_use(const ReservationRecord& record) const;

  /// Whether its agent was last offered without one of its volumes.
  bool lacks_volumes(const std::string& id) const {
    return lacking_volumes_.contains(id);
  }

private:
  /// A RESERVE has finished.
  void confirm(const v1::OperationStatus& update);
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
  std::set<std::string> lacking_volumes_;
  timestamp ask_at_ = 0;
};

} // namespace agora::service
