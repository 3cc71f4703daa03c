// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/volume/volume_transfers.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/client/planning_client.hpp"

#include <cstdio>
#include <thread>

namespace agora {

std::string volumes_text(const cluster::Transfer& transfer) {
  std::vector<std::string> ids;
  for (const auto& part : transfer.from())
    if (part.disk().has_persistence())
      ids.push_back(part.disk().persistence().id());
  return join_words(ids, ", ");
}

result<volume::TransferList> start_moves(const tool_settings& tool,
                                         cluster_client& masters,
                                         const planning::MoveRequest& asked) {
  volume::TransferList started;
  if (auto bad = plan_at_leader(tool, masters,
                                {"moves", asked, !asked.dry_run()}, started))
    return bad;
  return started;
}

result<cluster::Transfer> start_transfer(const tool_settings& tool,
                                         cluster_client& masters,
                                         volume::SetTransfer::Wanted wanted,
                                         const std::string& to, bool dry_run) {
  auto change = plan_transfer(access_of(tool, masters), std::move(wanted), to);
  auto started
    = change ? set_transfer(masters, *change, dry_run) : change.error();
  if (!started)
    return started.error();
  if (started->transfers().empty())
    return fail(errc::malformed_message, "the master has started no transfer");
  return started->transfers(0).transfer();
}

result<bool> transfer_watch::poll(cluster_client& masters) {
  // Each one has taken the tool's timeout.
  constexpr int failed_polls_limit = 12;
  auto list = shown_.empty() ? volume::TransferList{} : list_transfers(masters);
  if (!list && code_of(list.error()) == errc::unreachable
      && ++failed_polls_ < failed_polls_limit)
    return false;
  if (!list)
    return list.error();
  failed_polls_ = 0;
  auto before = std::exchange(shown_, {});
  for (const auto& one : list->transfers()) {
    const auto& transfer = one.transfer();
    auto last = before.extract(transfer.id());
    if (last.empty())
      continue;
    auto name = volumes_text(transfer);
    if (transfer.phase() == cluster::Transfer::UNDOING
        || transfer.phase() == cluster::Transfer::UNDONE)
      return fail(errc::conflict,
                  name + " stays as it was: " + transfer.failure());
    if (transfer.phase() >= cluster::Transfer::PLACED)
      continue;
    if (last.mapped() != one.state() && !is_quiet_)
      std::fprintf(stderr, "%s\n",
                   printable(name + ": " + one.state()).c_str());
    shown_[transfer.id()] = one.state();
  }
  if (!before.empty())
    return fail(errc::not_found, "the masters no longer list the transfer; "
                                 "`agora volumes` shows where the volume is");
  return shown_.empty();
}

status await_transfer(const tool_settings& tool, cluster_client& masters,
                      const std::string& id) {
  constexpr std::chrono::milliseconds poll_interval{200};
  transfer_watch watch{tool};
  watch.add(id);
  // The leader undoes a transfer that makes no progress.
  for (;; std::this_thread::sleep_for(poll_interval))
    if (auto is_done = watch.poll(masters); !is_done || *is_done)
      return is_done ? status{} : is_done.error();
}

status cancel_transfer(cluster_client& masters, const std::string& id) {
  volume::SetTransfer change;
  change.set_cancel(id);
  auto answer = set_transfer(masters, change);
  return answer ? status{} : answer.error();
}

} // namespace agora
