// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/transfer/transfer_machine.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/contract/restore_states.hpp"
#include "runtime/resources/tag_codec.hpp"

#include <algorithm>

namespace agora {

namespace {

using cluster::Transfer;

/// The master may count a task as lost while its process still runs.
bool has_volume_users(const agent_books& books, const Transfer& transfer) {
  auto uses = [moved = volumes_in(transfer.from())](const auto& info) {
    auto name = [](const resource_tag& tag) {
      return std::pair{tag.role(), tag.volume()->id};
    };
    return std::ranges::find_first_of(moved, volumes_in(info.resources()), {},
                                      name, name)
           != moved.end();
  };
  auto is_used = false;
  books.tasks.for_each([&](const held_task& task) {
    is_used |= !task.ended() && uses(task.info);
  });
  return is_used
         || std::ranges::any_of(books.executors.all(), [&](const auto& entry) {
              return uses(entry.second.info);
            });
}

bool needs_job(const volume::TransferOrder& order) {
  auto restores = order.transfer().restores();
  auto can_copy = !restores && !order.from_peer().empty();
  switch (order.transfer().phase()) {
    case Transfer::FILLING:
      return order.is_target()
             && (can_copy || (restores && !needs_filler(order.transfer())));
    case Transfer::FINISHING:
      return order.is_target() && (can_copy || restores);
    case Transfer::SWITCHED:
    case Transfer::UNDOING:
      return order.is_target();
    case Transfer::RETIRING:
      return order.is_source();
    default:
      return false;
  }
}

/// A source that has restarted has a new ticket. A new leader has none at
/// first, which must not interrupt a copy.
bool is_for_job(const transfer_job& job, const volume::TransferOrder& order) {
  return order.transfer().id() == job.order.transfer().id()
         && order.transfer().phase() == job.order.transfer().phase()
         && (order.from_peer().empty()
             || order.from_peer() == job.order.from_peer());
}

void describe_job(const transfer_job& job, volume::TransferProgress& out) {
  if (job.has_ended) {
    if (job.outcome)
      out.set_failure(valid_utf8(text_of(job.outcome)));
    else
      out.set_done(job.order.transfer().phase());
  }
  out.set_pass(job.pass);
  out.set_copied_bytes(job.copied_bytes);
  out.set_total_bytes(std::max(job.total_bytes.load(), out.copied_bytes()));
}

} // namespace

void transfer_machine::receive(transfer_host& host, const std::string& orders) {
  volume::TransferOrders parsed;
  if (!parsed.ParseFromString(orders))
    return;
  orders_ = std::move(parsed);
  std::erase_if(jobs_, [&](const auto& entry) {
    auto& job = *entry.second;
    job.is_cancelled = std::ranges::none_of(
      orders_.orders(), std::bind_front(is_for_job, std::cref(job)));
    return job.is_cancelled.load();
  });
  host.follow(orders_);
  reported_.reset();
  *has_news = true;
}

std::optional<std::string> transfer_machine::advance(transfer_host& host,
                                                     const agent_books& books) {
  if (!has_news->exchange(false) && orders_.orders().empty())
    return {};
  volume::TransferReport report;
  for (const auto& order : orders_.orders()) {
    const auto& transfer = order.transfer();
    auto& progress = *report.add_transfers();
    progress.set_id(transfer.id());
    if (is_served(order))
      progress.set_for_peer(host.ticket(transfer.id()));
    auto stops = (order.is_source() && transfer.phase() == Transfer::STOPPING)
                 || (order.is_target() && is_returning(transfer));
    if (stops && !has_volume_users(books, transfer))
      progress.set_done(transfer.phase());
    if (needs_job(order) && !jobs_.contains(transfer.id())) {
      auto job = jobs_[transfer.id()] = std::make_shared<transfer_job>();
      job->order = order;
      host.run(job);
    }
    if (auto job = jobs_.find(transfer.id()); job != jobs_.end())
      describe_job(*job->second, progress);
  }
  host.add_uses(report);
  auto before = std::exchange(reported_, report.SerializeAsString());
  return before == reported_ ? std::nullopt : reported_;
}

} // namespace agora
