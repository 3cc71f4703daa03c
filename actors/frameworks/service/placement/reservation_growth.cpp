// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/model/volume_matcher.hpp"
#include "actors/frameworks/service/placement/reservation_handler.hpp"

#include <algorithm>

// How reservation_handler follows a definition's volumes. The call to grow one
// names the new size, so it can be repeated, and nothing of it is stored.

namespace agora::service {

namespace {

constexpr timestamp growth_retry_pause = 2'000;

} // namespace

void reservation_handler::retry_growth() {
  for (auto& [service, waits] : growing_) {
    for (auto& entry : waits)
      entry.second.ask_at = 0;
    context_.changed.insert(service);
  }
}

void reservation_handler::ask_to_grow(const std::string& id, int index,
                                      growth_wait& wait) {
  wait.ask_at = context_.now + growth_retry_pause;
  const auto& record = context_.table.reservations.at(id);
  v1::scheduler::Call call;
  call.set_type(v1::scheduler::Call::GROW_VOLUME);
  auto& grow = *call.mutable_grow_volume();
  *grow.mutable_agent_id() = record.place().agent_id();
  grow.set_role(record.role());
  grow.set_persistence_id(volume_id_of(id, index));
  grow.set_size(wait.size);
  context_.commits.call(std::move(call));
}

std::optional<timestamp>
reservation_handler::review_growth(const service_entry& service) {
  const auto& spec = service.record.target();
  const auto& volumes = spec.app().container().volumes();
  if (volumes.empty() && !growing_.contains(service.id))
    return std::nullopt;
  auto& waits = growing_[service.id];
  auto known = std::exchange(waits, {});
  std::optional<timestamp> next;
  for (const auto& id : context_.table.reservations_of(service.id)) {
    const auto& record = context_.table.reservations.at(id);
    for (int i = 0; i < volumes.size(); ++i) {
      auto size = reserved_size(record, id, i);
      auto wanted = volumes[i].persistent().size();
      // A lost volume never grows, and must not hold the deployment up.
      if (size == 0 || size >= wanted || lacks_volumes(id)
          || record.state() == ReservationRecord::RELEASING)
        continue;
      auto& wait = waits[volume_id_of(id, i)] = known[volume_id_of(id, i)];
      if (wait.size != wanted)
        wait = {volume_path_of(spec, i), wanted};
      if (wait.ask_at <= context_.now)
        ask_to_grow(id, i, wait);
      next = std::min(wait.ask_at, next.value_or(wait.ask_at));
    }
  }
  if (!next)
    growing_.erase(service.id);
  return next;
}

void reservation_handler::take_growth(const v1::VolumeGrown& answer) {
  const auto& volume = answer.call().persistence_id();
  auto name = parse_task_id(volume);
  auto found = context_.table.reservations.find(name.instance);
  auto* service = context_.table.find(name.service);
  if (found == context_.table.reservations.end() || service == nullptr)
    return;
  if (answer.has_error()) {
    auto waits = growing_.find(name.service);
    if (waits == growing_.end() || !waits->second.contains(volume)
        || waits->second.at(volume).size != answer.call().size())
      return;
    auto& wait = waits->second.at(volume);
    wait.obstacle = answer.error();
    wait.is_refused = !answer.is_transient();
    // It may have moved, or be gone with its agent.
    if (!is_in_use(found->second))
      probe({name.instance});
    return;
  }
  auto& record = found->second;
  for (auto* list : {record.mutable_resources(), record.mutable_planned()})
    for (auto& part : *list)
      if (part.disk().persistence().id() == volume)
        *part.mutable_scalar() = answer.volume().scalar();
  save(name.instance);
  // It may have crashed for lack of room, and need not wait out its delay.
  if (service->failure.has_delayed_until()) {
    service->failure.clear_delay();
    service->failure.clear_delayed_until();
    context_.table.save_failure(*service);
  }
}

std::string reservation_handler::growth_wait::text() const {
  return "its volume " + path + (is_refused ? " cannot" : " has yet to")
         + " grow to " + std::to_string(size) + " MiB"
         + (obstacle.empty() ? "" : ": " + obstacle);
}

const reservation_handler::growth_wait*
reservation_handler::growth_of(const std::string& service) const {
  auto waits = growing_.find(service);
  if (waits == growing_.end())
    return nullptr;
  const auto& table = context_.table;
  const auto* spec = table.target_of(service);
  const growth_wait* worst = nullptr;
  for (const auto& [volume, wait] : waits->second) {
    // The volume of a scaled-down instance may be moving or away for long. It
    // grows when it can, and must not hold up the instances that run.
    auto record = table.reservations.find(parse_task_id(volume).instance);
    auto can_wait = spec != nullptr && spec->app().instances() > 0
                    && !wait.obstacle.empty()
                    && record != table.reservations.end()
                    && record->second.state() == ReservationRecord::SUSPENDED;
    if (!can_wait
        && (worst == nullptr || (wait.is_refused && !worst->is_refused)))
      worst = &wait;
  }
  return worst;
}

void reservation_handler::note_used_volumes(const service_entry& service,
                                            const std::string& id) {
  auto& record = context_.table.reservations.at(id);
  if (!record.has_used_volumes())
    return;
  auto used = static_cast<int>(record.used_volumes());
  if (const auto* spec = service.find_config(record.config());
      spec != nullptr && is_in_use(record)
      && service.instances.at(record.instance()).is_running())
    used = std::max(used, spec->app().container().volumes_size());
  if (used >= service.last_spec().app().container().volumes_size())
    record.clear_used_volumes();
  else if (is_added_volume(record, used - 1))
    record.set_used_volumes(used);
  else
    return;
  save(id);
}

} // namespace agora::service
