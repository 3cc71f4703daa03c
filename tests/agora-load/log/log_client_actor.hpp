// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "actors/session/leader_choice.hpp"
#include "tests/agora-load/log/client_book.hpp"
#include "tests/agora-load/log/log_totals.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace agora::load {

/// From the run: how much to ask for from now on.
struct client_pace {
  /// Requests under way at once, of which each answer brings the next; 0: none.
  size_t outstanding = 0;
  /// Instead of that, one request so often, whether those before were answered
  /// or not; zero: not.
  std::chrono::milliseconds interval{0};
};

} // namespace agora::load

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::load::client_pace)

namespace agora::load {

/// LOG CLIENT: stores registers in a measured log, at whichever member leads.
using log_client_actor = dialing_owner<session::MasterToScheduler>::extend<
  // From the run.
  caf::reacts_to<client_pace>,
  // INTERNAL: time to ask, or to ask again.
  caf::reacts_to<caf::tick_atom>>;

struct log_client_state {
  static inline const char* name = "log-client";

  std::optional<client_book> book;
  std::shared_ptr<log_totals> totals;
  client_pace pace;
  /// To all members.
  std::map<session_number, session_actor> sessions;
  std::map<session_number, std::string> leaders;
  leader_choice choice;
  /// Where what is under way was sent.
  session_number asked = 0;
  bool ticking = false;
  /// When the next one of a pace by time is due.
  std::chrono::steady_clock::time_point due;
};

log_client_actor::behavior_type
log_client(log_client_actor::stateful_pointer<log_client_state> self,
           client_settings settings, uint64_t seed,
           std::shared_ptr<log_totals> totals);

} // namespace agora::load
