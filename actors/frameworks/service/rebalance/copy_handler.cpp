// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/rebalance/copy_handler.hpp"

#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/service/deployment/crash_watch.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "runtime/contract/sent_files.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr timestamp copy_check_interval = 5'000;
constexpr timestamp copy_answer_timeout = 3'000;

/// Whether all the app's volumes, or all that it may write, are unwritten.
bool has_no_data(const ServiceRecord& record, const App& app,
                 bool only_writable) {
  return std::ranges::all_of(
    app.container().host_volumes(), [&](const auto& one) {
      return !one.has_external()
             && (!one.has_shared() || (only_writable && one.mode() == "RO")
                 || (one.has_copy()
                     && std::ranges::count(record.unwritten_volumes(),
                                           one.shared())
                          > 0));
    });
}

bool has_copies(const Spec* spec) {
  return spec != nullptr
         && std::ranges::any_of(spec->app().container().host_volumes(),
                                &HostVolume::has_copy);
}

/// A dump does not bring a lost configuration back, and cannot be loaded
/// without it.
bool has_lost_configuration(const service_entry& service, const Spec& spec) {
  return spec.app().backup().has_command()
         && service.failure.config() == spec.config()
         && cause_of(service.failure).kind() == v1::TaskCause::DATA_LOST
         && !service.record.unwritten_volumes().empty();
}

/// Whether `released` has other files in a volume of `spec`.
bool has_later_upload(const Spec& spec, const Spec* released) {
  return released != nullptr
         && std::ranges::any_of(
           released->app().labels(), [&](const auto& label) {
             auto own = spec.app().labels().find(label.first);
             return label.first.starts_with(sent_files::sent_label)
                    && own != spec.app().labels().end()
                    && own->second != label.second;
           });
}

void mount_copies(App& app) {
  for (auto& one : *app.mutable_container()->mutable_host_volumes())
    if (one.has_copy()) {
      auto volume = std::exchange(one, {});
      one.set_container_path(volume.container_path());
      one.set_host_path(volume.copy());
      one.set_mode("RO");
    }
}

} // namespace

bool copy_handler::ask(service_entry& service, const Spec& spec,
                       timestamp pause) {
  auto& watch = service.copies;
  for (const auto& [id, one] : service.instances) {
    if (!one.is_running() || one.is_unknown() || one.record.uses_copies()
        || !has_copies(service.find_config(one.record.config())))
      continue;
    auto news = std::max(one.record.started_at(), spec.version());
    if (std::abs(context_.now - watch.asked_at) >= pause
        || (watch.asked_at < news && news <= context_.now)) {
      watch.asked_at = context_.now;
      v1::scheduler::Call call;
      call.set_type(v1::scheduler::Call::READ_USAGE);
      call.mutable_read_usage()->add_task_ids()->set_value(
        task_id_of(id, one.record.tasks(0)));
      context_.commits.call(std::move(call));
    }
    return true;
  }
  return false;
}

void copy_handler::take(const v1::Usage& answer) {
  for (const auto& task : answer.tasks()) {
    if (!task.has_is_unwritten())
      continue;
    auto name = parse_task_id(task.task_id().value());
    auto* service = context_.table.find(name.service);
    if (service == nullptr || !service->instances.contains(name.instance))
      continue;
    const auto& record = service->instances.at(name.instance).record;
    std::set<std::string> unwritten;
    if (const auto* spec = service->find_config(record.config()))
      for (const auto& one : spec->app().container().host_volumes())
        if (one.has_copy() && task.is_unwritten())
          unwritten.insert(one.shared());
    service->copies.answered_at = context_.now;
    context_.changed.insert(service->id);
    if (!std::ranges::equal(unwritten, service->record.unwritten_volumes())
        || service->record.unwritten_on() != record.agent_id())
      context_.table.edit(*service, [&](ServiceRecord& edited) {
        edited.mutable_unwritten_volumes()->Assign(unwritten.begin(),
                                                   unwritten.end());
        edited.set_unwritten_on(record.agent_id());
      });
  }
}

/// Launches that wait try the volumes and the copies in turns.
void copy_handler::choose_mounts(service_entry& service, const App& app,
                                 bool may_leave) {
  auto& watch = service.copies;
  auto demand = launches_.demands().find({service.id});
  auto waits = demand != launches_.demands().end() && demand->second.is_ready;
  if (!waits || watch.waits_since == 0)
    watch.waits_since = waits ? context_.now : 0;
  auto is_away
    = cause_of(service.failure).kind() == v1::TaskCause::DATA_LOST
      && context_.now < service.failure.delayed_until() + copy_check_interval;
  for (const auto& [id, one] : service.instances)
    if (!one.record.uses_copies())
      is_away |= one.leaving || one.is_unreachable();
  auto turns = waits && context_.now - watch.waits_since >= copy_check_interval;
  // A move or a restore brings the volumes back.
  auto wanted = may_leave && !drains_.holds_any(volume_ids_of(app, ""))
                && (is_away || (waits && watch.are_mounted != turns));
  if (std::exchange(watch.are_mounted, wanted) == wanted)
    return;
  watch.waits_since = 0;
  // The stated demand has the needs of the other form.
  launches_.set_demands(service.id, {}, 0, 0);
}

std::optional<timestamp> copy_handler::review(service_entry& service,
                                              const Spec* unfinished) {
  auto& watch = service.copies;
  const auto* spec = service.last_spec().app().has_docker_rules()
                       ? context_.table.effective_spec(service)
                       : nullptr;
  if (!has_copies(spec) || service.has_canary()) {
    watch = {};
    return std::nullopt;
  }
  const auto now = context_.now;
  auto is_releasing = false;
  auto may_roll = spec->app().docker_rules().rolls_until_written();
  auto has_writer = false;
  for (const auto& [id, one] : service.instances) {
    const auto* own = service.find_config(one.record.config());
    if (one.record.config() == spec->config() || one.record.uses_copies())
      continue;
    is_releasing = true;
    may_roll &= own != nullptr && has_no_data(service.record, own->app(), true);
    has_writer |= has_copies(own) && !one.is_unreachable();
  }
  auto pause = copy_check_interval / (is_releasing ? 10 : 1);
  auto is_asking = ask(service, *spec, pause);
  // The release may have waited long for its turn.
  auto is_fresh
    = watch.answered_at >= std::max(spec->version(), now - copy_answer_timeout);
  if (is_fresh || !has_writer)
    watch.silent_since = 0;
  else if (watch.silent_since == 0)
    watch.silent_since = now;
  // Silence must not stop the old version of a release that has begun to roll.
  watch.holds_release = watch.silent_since != 0
                        && ((may_roll && is_asking)
                            || now < watch.silent_since + copy_answer_timeout);
  auto may_leave = has_no_data(service.record, spec->app(), false);
  choose_mounts(service, spec->app(), may_leave);
  auto relaxed = std::make_shared<Spec>(*spec);
  auto& app = *relaxed->mutable_app();
  if (may_roll && watch.silent_since == 0 && (is_releasing || may_leave))
    app.clear_upgrade_strategy();
  if (may_leave)
    app.clear_unreachable_strategy();
  watch.replace_lost = !may_leave && has_lost_configuration(service, *spec);
  auto is_behind = may_leave && has_later_upload(*spec, unfinished);
  // The stated demand has the needs of the other form.
  if (std::exchange(watch.is_behind_upload, is_behind) != is_behind)
    launches_.set_demands(service.id, {}, 0, 0);
  if (watch.are_mounted || watch.replace_lost || is_behind)
    mount_copies(app);
  watch.relaxed = std::move(relaxed);
  return is_asking ? watch.asked_at + pause : (now / pause + 1) * pause;
}

} // namespace agora::service
