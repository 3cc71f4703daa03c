// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/actor/master_upgrade.hpp"

#include "actors/master/actor/master_turn.hpp"
#include "runtime/base/logfmt.hpp"
#include "storage/history/entry_clock.hpp"

#include <algorithm>

namespace agora {

namespace {

/// The log answers at once unless its disk hangs.
constexpr std::chrono::seconds raise_proposal_timeout{60};

void continue_upgrade_soon(master_ptr self) {
  auto at = self->clock().now() + version_raise::backup_poll_interval;
  if (self->state.upgrade->timer.arm(at))
    self->scheduled_send(self, at, caf::tick_atom::value);
}

void raise_refused(master_ptr self, uint64_t term, const caf::error& reason) {
  auto& upgrade = self->state.upgrade;
  if (!upgrade || upgrade->note.term != term || reason == errc::not_leader)
    return;
  if (reason != errc::limit_reached && reason != errc::conflict)
    return end_node(self, reason);
  // The log is full for now, or is handing over.
  upgrade->raise = {};
  upgrade->proposed = false;
  continue_upgrade_soon(self);
}

} // namespace

void continue_upgrade(master_ptr self) {
  auto& state = self->state;
  if (!state.upgrade || state.upgrade->proposed)
    return;
  auto& upgrade = *state.upgrade;
  auto present = state.standby->version();
  auto raised
    = upgrade.raise.review(present, upgrade.note.entry_version, state.settings);
  if (!raised)
    return continue_upgrade_soon(self);
  upgrade.proposed = true;
  auto now = to_nanoseconds(state.clock());
  raised->set_proposed_ns(std::max(now, state.standby->last_proposed_ns()));
  history::stamp_clock(*raised, now);
  logfmt::info("raising the cluster's version from={} to={}; older programs "
               "will not read it any more",
               present, raised->version());
  auto term = upgrade.note.term;
  self
    ->request(state.log, raise_proposal_timeout,
              log_proposal{{raised->SerializeAsString()}, term})
    .then(
      [](uint64_t) {
        // The master takes over when it applies the entry.
      },
      [self, term](const caf::error& reason) {
        raise_refused(self, term, reason);
      });
}

} // namespace agora
