// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/transfers/undo_planner.hpp"

#include "runtime/contract/restore_states.hpp"

#include <algorithm>

namespace agora {

status resolve_undo(const cluster_state& state,
                    volume::SetTransfer::Wanted& wanted) {
  const transfer_record* last = nullptr;
  for (const auto& [id, one] : state.all_transfers()) {
    // An undo that has failed can be repeated.
    auto is_meant = wanted.undoes().empty() ? !(one->stored.has_revives()
                                                && one->stored.has_failure())
                                            : id == wanted.undoes();
    for (const auto& volume : wanted.volumes())
      if (is_meant && one->stored.restores()
          && one->has_volume(wanted.role(), volume))
        last = one;
  }
  if (last == nullptr)
    return fail(errc::conflict,
                "the masters know no such restore of these volumes");
  const auto& restore = last->stored;
  auto name = "restore " + restore.id();
  if (last->is_open())
    return fail(errc::conflict, name + " has not ended; see `agora volumes`");
  // The user must not get half a database, or an even older one, by mistake.
  if (restore.has_failure() && wanted.undoes().empty())
    return fail(errc::conflict,
                name + " has failed, and the data is as it was before");
  for (auto& id : std::exchange(*wanted.mutable_volumes(), {}))
    if (last->has_volume(wanted.role(), id)
        && (restore.has_failure()
            || std::ranges::count(restore.without_data(), id) == 0))
      wanted.add_volumes(std::move(id));
  if (wanted.volumes().empty())
    return fail(errc::conflict, name + " has replaced no data");
  wanted.clear_targets();
  wanted.add_targets(restore.has_failure() ? restore.target()
                                           : restore.source());
  wanted.set_undoes(restore.has_failure() ? rejected_owner(restore.id())
                                          : replaced_owner(restore.id()));
  return {};
}

} // namespace agora
