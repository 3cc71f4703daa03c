// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/volume_facts.hpp"
#include "actors/master/access/credential_listing.hpp"
#include "actors/master/demands/demand_listings.hpp"
#include "actors/master/external/external_handler.hpp"
#include "actors/master/network/network_handler.hpp"
#include "actors/master/notify/channel_requests.hpp"
#include "actors/master/operator/tool_listings.hpp"
#include "actors/master/transfers/transfer_handler.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/resources/resource_metrics.hpp"
#include "runtime/validation/volume_work.hpp"
#include "storage/history/recorder.hpp"

namespace agora {

namespace {

void add_allocator_totals(const session::ClusterStatus& all,
                          session::MetricList& out) {
  auto held = all.used();
  held.MergeFrom(all.offered());
  auto amounts = resource_metrics(all.total(), held);
  auto add = [&](const std::string& name, double value) {
    auto& metric = *out.add_metrics();
    metric.set_name("allocator/mesos/resources/" + name);
    metric.set_value(value);
  };
  for (const std::string name : {"cpus", "mem", "disk"}) {
    add(name + "/total", amounts[name + "_total"]);
    add(name + "/offered_or_allocated", amounts[name + "_used"]);
  }
}

std::map<std::string, double> volume_metrics(const tool_listings& lists) {
  double full = 0;
  double awaiting = 0;
  double fullest = 0;
  session::GetReservations query;
  do {
    session::VolumeList page;
    lists.volumes(query, page);
    for (const auto& one : page.volumes()) {
      auto fill = doctor::volume_facts{one}.fill;
      full += fill >= doctor::nearly_full ? 1 : 0;
      awaiting += one.awaits_data() ? 1 : 0;
      fullest = std::max(fullest, fill);
    }
    query.mutable_page()->set_after(page.next());
  } while (!query.page().after().empty());
  return {{"volumes_nearly_full", full},
          {"volumes_awaiting_data", awaiting},
          {"fullest_volume_ratio", fullest}};
}

} // namespace

void tool_listings::add_metrics(const framework_record& framework,
                                session::FrameworkSummary& one) const {
  if (leading_ == nullptr)
    return;
  auto seen = leading_->frameworks.tally_of(framework.id);
  auto& values = *one.mutable_metrics();
  values["subscribed"] = is_connected(framework) ? 1 : 0;
  values["offers/sent"] = seen.offers_sent;
  values["offers/accepted"] = seen.offers_accepted;
  values["offers/declined"] = seen.offers_declined;
  values["offers/rescinded"] = seen.offers_rescinded;
  values["calls"] = 0;
  for (const auto& [type, count] : seen.calls) {
    values["calls/" + ascii_lower(v1::scheduler::Call::Type_Name(type))]
      = count;
    values["calls"] += count;
  }
  for (int number = v1::TaskState_MIN; number <= v1::TaskState_MAX; ++number) {
    auto state = static_cast<v1::TaskState>(number);
    auto name = ascii_lower(v1::TaskState_Name(state));
    if (is_terminal(state))
      values["tasks/terminal/" + name] = seen.ended_tasks.at(state);
    else
      values["tasks/active/" + name] = framework.counts.of(state);
  }
}

void tool_listings::metrics(session::MetricList& out) const {
  auto add = [&](const std::string& name, auto value) {
    auto& metric = *out.add_metrics();
    metric.set_name("master/" + name);
    metric.set_value(static_cast<double>(value));
  };
  session::ClusterStatus all;
  status(all);
  size_t withheld = 0;
  size_t impaired = 0;
  size_t unusable_disks = 0;
  size_t backed_up = 0;
  size_t without_restic = 0;
  int64_t oldest_backup = INT64_MAX;
  state_.for_each_agent([&](const agent_record& agent) {
    auto is_impaired
      = leading_ != nullptr && !leading_->agents.of(agent.id).problem.empty();
    impaired += is_impaired ? 1 : 0;
    if (leading_ != nullptr)
      if (const auto& support = leading_->agents.of(agent.id).isolation;
          support
          && std::ranges::count(support->features(), backups_feature) == 0)
        ++without_restic;
    for (const auto& backup : agent.backups)
      if (!backup.has_retained_for()) {
        ++backed_up;
        oldest_backup = std::min(oldest_backup, backup.ended_ns());
      }
    if (leading_ != nullptr)
      unusable_disks += leading_->agents.of(agent.id).disk_problems.size();
    withheld
      += is_attached(agent) && (agent.maintenance || is_impaired) ? 1 : 0;
    return true;
  });
  add("elected", leading_ != nullptr);
  add("slaves_connected", all.agents_attached());
  add("slaves_disconnected", all.agents_detached());
  add("slaves_active", all.agents_attached() - withheld);
  add("slaves_inactive", all.agents_detached() + withheld);
  add("slaves_impaired", impaired);
  add("unusable_disks", unusable_disks);
  add("slaves_without_restic", without_restic);
  add("backed_up_volumes", backed_up);
  add("oldest_volume_backup_secs",
      backed_up > 0 ? oldest_backup / 1'000'000'000 : 0);
  add("slaves_unreachable", all.agents_unreachable());
  add("partition_suspected", all.has_partition_wait_ns());
  add("frameworks_active", all.frameworks_connected());
  add("frameworks_connected", all.frameworks_connected());
  add("frameworks_inactive", all.frameworks_disconnected());
  add("frameworks_disconnected", all.frameworks_disconnected());
  add("outstanding_offers", all.offers_outstanding());
  add("disk_quota_reclaims",
      leading_ != nullptr ? leading_->disk_quota.reclaimed() : 0);
  add("memory_kills", leading_ != nullptr ? leading_->memory_kills : 0);
  add("orphans", all.orphans());
  if (all.has_security()) {
    constexpr int64_t second_ns = 1'000'000'000;
    add("ca_expiry_secs", all.security().ca_expires_ns() / second_ns);
    add("key_since_secs", all.security().key_since_ns() / second_ns);
    add("rotation_step", state_.access().rotation().step());
    add("rotation_waiting", all.security().waiting());
    for (const auto& [kind, count] : count_credentials(state_))
      add("credentials_" + kind, count);
  }
  if (settings_.recorder) {
    auto health = settings_.recorder->health();
    add("history_bytes", health.bytes);
    add("history_events", health.events);
    add("history_failing", !health.problem.empty());
    add("history_gaps", health.gaps);
    add("history_use_bytes", health.use_bytes);
    add("history_queue_bytes", health.queue_bytes);
    add("history_resets", health.resets);
  }
  auto stored = notify::stored_channels(state_, settings_);
  add("notification_channels", stored.channels_size());
  add("notification_channels_failing",
      std::ranges::count_if(stored.channels(), [](const auto& one) {
        return one.has_refusal() || one.progress().has_error();
      }));
  add("restore_unconfirmed", all.restore_unconfirmed());
  for (int number = v1::TaskState_MIN; number <= v1::TaskState_MAX; ++number) {
    auto state = static_cast<v1::TaskState>(number);
    auto name = "tasks_" + ascii_lower(v1::TaskState_Name(state).substr(5));
    if (!is_terminal(state) && state != v1::TASK_UNKNOWN)
      add(name, state_.counts().of(state));
    else if (is_terminal(state))
      add(name, leading_ != nullptr ? leading_->ended_tasks.of(state) : 0);
  }
  for (size_t kind = 0; kind <= session::KillCause::Kind_MAX; ++kind)
    add("kills_" + ascii_lower(session::KillCause::Kind_Name(kind)),
        leading_ != nullptr ? leading_->kills.at(kind) : 0);
  for (const auto& [name, value] : resource_metrics(all.total(), all.used()))
    add(name, value);
  for (const auto& [name, value] : leading_ != nullptr
                                     ? leading_->counters.values()
                                     : master_counters{}.values())
    add(name, value);
  for (const auto& [name, value] : external::external_handler::metrics(state_))
    add(name, value);
  for (const auto& [name, value] : transfer_handler::metrics(
         state_, leading_ != nullptr ? leading_->transfers.get() : nullptr))
    add(name, value);
  for (const auto& [name, value] : demand_metrics(state_, leading_))
    add(name, value);
  for (const auto& [name, value] : network::network_handler::metrics(
         state_, leading_ != nullptr ? leading_->network.get() : nullptr))
    add(name, value);
  for (const auto& [name, value] : volume_metrics(*this))
    add(name, value);
  add_allocator_totals(all, out);
}

} // namespace agora
