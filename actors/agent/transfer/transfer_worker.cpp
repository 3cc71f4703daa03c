// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/transfer/transfer_worker.hpp"

#include "actors/agent/sandbox/data_marks.hpp"
#include "actors/agent/sandbox/file_changes.hpp"
#include "actors/agent/sandbox/volume_disks.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/contract/restore_states.hpp"
#include "runtime/messaging/node_dialer.hpp"
#include "runtime/messaging/wire_format.hpp"
#include "runtime/resources/tag_codec.hpp"

#include <bit>
#include <thread>

namespace agora {

namespace {

using cluster::Transfer;
using namespace std::chrono_literals;

status full_target() {
  return fail(errc::store_full,
              "the target's disk is full; `agora volume retained` lists old "
              "data that `agora volume purge` can delete");
}

/// A copy must not take the last room from the agent's checkpoints and from
/// other volumes.
status check_room_for_copy(const std::filesystem::path& directory) {
  std::error_code code;
  auto space = std::filesystem::space(directory, code);
  auto reserve = std::min(space.capacity / 50, uintmax_t{256} << 20);
  return code || space.available >= reserve ? status{} : full_target();
}

status undo_switch(const Transfer& transfer, const volume_switch& volume) {
  if (!transfer.restores())
    return volume.undo();
  if (auto err
      = volume.put_back(transfer.has_revives() ? transfer.revives()
                                               : rejected_owner(transfer.id())))
    return err;
  return transfer.has_revives() ? volume.unstage(transfer.revives())
                                : volume.undo();
}

/// Revived data has its mark. Restored data without an identity begins one.
/// A move may have begun before the log had the identity. Without the source's
/// mark, an empty volume would then pass for lost.
void mark_staged(const Transfer& transfer, const volume_switch& volume,
                 const std::string& source_id) {
  if (transfer.has_revives())
    return;
  if (transfer.data_ids().contains(volume.live.id))
    mark_data(volume.staged, transfer.data_ids().at(volume.live.id));
  else if (transfer.restores() || !source_id.empty())
    mark_data(volume.staged, source_id);
}

result<raw_stream> dial_source(const volume::TransferOrder& order) {
  auto credentials = process_credentials();
  if (!credentials)
    return credentials.error();
  // A ticket begins with the port.
  auto port = static_cast<uint16_t>(std::atoi(order.from_peer().c_str()));
  auto made = dial_node({order.peer_hostname(), port}, *credentials, 5s, 10s);
  if (!made)
    return fail(errc::session_lost, text_of(made.error()));
  if (made->tls && !order.peer_node().empty()
      && made->name != order.peer_node())
    return fail(errc::unauthenticated, "another node has the source's address");
  return raw_stream{std::move(made->socket), std::move(made->tls)};
}

} // namespace

status transfer_worker::check_wanted(const transfer_job& job,
                                     size_t bytes) const {
  return job.is_cancelled ? fail(errc::shutting_down, "cancelled")
                          : watch_(bytes);
}

status transfer_worker::copy(transfer_job& job, const volume_switch& volume) {
  auto stream = dial_source(job.order);
  if (!stream)
    return stream.error();
  stream->watch = [&, disk = volume.staged.parent_path()](size_t bytes) {
    job.copied_bytes += bytes;
    auto err = check_wanted(job, bytes);
    return err ? err : check_room_for_copy(disk);
  };
  volume::CopyRequest request;
  request.set_transfer(job.order.transfer().id());
  request.set_ticket(job.order.from_peer());
  request.set_volume(volume.live.id);
  request.set_is_last(job.order.transfer().phase() == Transfer::FINISHING);
  request.set_keeps_owners(::geteuid() == 0);
  std::string opening;
  put_stream(opening, request);
  if (auto err = stream->send(opening))
    return err;
  auto err
    = pull_pass(*stream, request, volume.staged, known_[volume.live.id], job);
  if (err && text_of(err).find("No space left") != std::string::npos)
    return full_target();
  return err;
}

status transfer_worker::work_on(transfer_job& job,
                                const volume_switch& volume) {
  const auto& transfer = job.order.transfer();
  if (auto err = check_disk_of(volume.staged))
    return err;
  if (transfer.phase() == Transfer::SWITCHED)
    return volume.place();
  if (transfer.phase() == Transfer::UNDOING)
    return undo_switch(transfer, volume);
  if (transfer.phase() == Transfer::RETIRING) {
    // After a restore on the same disk, the new data has that place.
    for (const auto& tag : volumes_in(transfer.to()))
      if (job.order.is_target()
          && volume_directory(work_dir_, tag) == volume.live.directory)
        return {};
    return volume.retire();
  }
  // The leader may already be switching to it, and would cut off another pass.
  if (volume.is_sealed())
    return volume.seal();
  auto staging = volume.staged.parent_path();
  make_directories(staging.parent_path(), 0755);
  if (auto code = make_directories(staging, 0700))
    return path_failure("make", staging, code.value());
  auto is_early = transfer.phase() == Transfer::FILLING;
  auto err = transfer.has_revives()
               ? volume.revive(transfer.revives(), is_early)
             : transfer.restores() ? make_blank_volume(volume.staged)
                                   : copy(job, volume);
  if (err)
    return err;
  // The app must not wait for the earlier passes to reach the disk.
  if (is_early)
    return sync_file_system(staging);
  mark_staged(transfer, volume, known_[volume.live.id].data_id());
  return volume.seal();
}

status transfer_worker::attempt(transfer_job& job) {
  const auto& transfer = job.order.transfer();
  job.copied_bytes = job.total_bytes = 0;
  for (const auto& tag :
       volumes_in(transfer.phase() == Transfer::RETIRING ? transfer.from()
                                                         : transfer.to()))
    if (auto err = work_on(job, {work_dir_, transfer.id(), tag}))
      return err;
  return {};
}

status transfer_worker::run(transfer_job& job) {
  constexpr unsigned passes_limit = 4;
  // After a pass this short, another would hardly shorten the app's stop.
  constexpr auto short_pass = 20s;
  constexpr unsigned failures_limit = 3;
  constexpr auto outage_limit = 2min;
  const auto now = std::chrono::steady_clock::now;
  const auto& transfer = job.order.transfer();
  auto reached = now();
  job.pass = 1;
  for (unsigned failures = 0, retries = 0; !check_wanted(job);) {
    auto began = now();
    auto err = attempt(job);
    if (job.total_bytes > 0)
      reached = now();
    if (!err) {
      if (transfer.phase() != Transfer::FILLING || job.pass == passes_limit
          || now() - began < short_pass)
        return {};
      ++job.pass;
    } else if (!check_wanted(job)) {
      if (std::has_single_bit(++retries))
        logfmt::warn("volume transfer failed transfer={} phase={} reason={}",
                     transfer.id(), Transfer::Phase_Name(transfer.phase()),
                     describe(err));
      failures += code_of(err) == errc::session_lost ? 0 : 1;
      if (transfer.phase() <= Transfer::FINISHING
          && (failures == failures_limit || now() - reached > outage_limit
              || code_of(err) == errc::store_full))
        return err;
      std::this_thread::sleep_for(500ms);
    }
  }
  return check_wanted(job);
}

} // namespace agora
