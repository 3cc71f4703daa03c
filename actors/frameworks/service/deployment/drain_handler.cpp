// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/drain_handler.hpp"

#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/model/service_kind.hpp"
#include "runtime/contract/markers.hpp"

#include <algorithm>

namespace agora::service {

void drain_handler::take_event(const v1::scheduler::Event& event) {
  for (const auto& offer : event.inverse_offers().inverse_offers()) {
    auto& asked = drains_[{offer.agent_id().value(), offer.id().value()}] = {
      context_.now, offer.unavailability().start().nanoseconds() / 1'000'000};
    for (const auto& part : offer.resources())
      asked.volumes.insert(part.disk().persistence().id());
    mark_leaving(offer.agent_id().value());
  }
  for (const auto& task : event.drained()) {
    auto name = parse_task_id(task.value());
    auto* service = context_.table.find(name.service);
    if (service == nullptr || !service->instances.contains(name.instance))
      continue;
    auto& which = service->instances.at(name.instance);
    which.has_left_network = which.record.stopping();
    context_.changed.insert(name.service);
  }
  if (event.has_rescind_inverse_offer())
    end_if([&](const auto& entry) {
      return entry.first.second
             == event.rescind_inverse_offer().inverse_offer_id().value();
    });
}

void drain_handler::resubscribed() {
  for (auto& entry : drains_)
    entry.second.is_confirmed = false;
}

void drain_handler::end_unconfirmed() {
  end_if([](const auto& entry) {
    return !entry.second.is_confirmed;
  });
}

const drain_handler::drain*
drain_handler::find(const std::string& agent, const std::string& prefix) const {
  auto found = drains_.lower_bound({agent, prefix});
  return found != drains_.end() && found->first.first == agent
             && found->first.second.starts_with(prefix)
           ? &found->second
           : nullptr;
}

void drain_handler::end_if(
  const std::function<bool(const drain_map::value_type&)>& is_over) {
  for (auto at = drains_.begin(); at != drains_.end();) {
    auto one = at++;
    if (!is_over(*one))
      continue;
    mark_leaving(drains_.extract(one).key().first);
  }
}

bool drain_handler::holds_any(const std::vector<std::string>& volumes) const {
  return std::ranges::any_of(drains_, [&](const auto& entry) {
    return entry.second.names_any(volumes);
  });
}

bool drain_handler::must_leave(const service_entry& service,
                               const InstanceRecord& record) const {
  const auto* spec = service.find_config(record.config());
  auto volumes
    = volume_ids_of((spec != nullptr ? *spec : service.last_spec()).app(),
                    record.reservation());
  for (auto at = drains_.lower_bound({record.agent_id(), ""});
       at != drains_.end() && at->first.first == record.agent_id(); ++at) {
    const auto& offer = at->first.second;
    // A drain that moves volumes asks for each once its copy is ready.
    if (offer.starts_with(volume_offer_prefix)
          ? at->second.names_any(volumes)
          : volumes.empty() || !offer.starts_with(moving_offer_prefix))
      return true;
  }
  return false;
}

void drain_handler::mark_leaving(const std::string& agent) {
  for (auto& [id, service] : context_.table.services)
    for (auto& entry : service.instances)
      if (entry.second.record.agent_id() == agent) {
        entry.second.leaving = must_leave(service, entry.second.record);
        context_.changed.insert(id);
      }
}

std::optional<timestamp>
drain_handler::leave_before_shutdown(service_entry& service) {
  // A child's scheduler needs the whole notice to stop its own instances.
  if (drains_.empty() || context_.table.children.contains(service.id))
    return std::nullopt;
  const timestamp quarters
    = kind_of(service.last_spec().app()).leaves_last ? 3 : 2;
  std::optional<timestamp> next;
  for (const auto& [id, one] : service.instances) {
    if (!one.leaving || one.record.stopping())
      continue;
    const auto* notice = find(one.record.agent_id(), shutdown_offer_prefix);
    if (notice == nullptr)
      continue;
    auto due = notice->received_at
               + (notice->starts_at - notice->received_at) * quarters / 4;
    if (due <= context_.now)
      instances_.stop(service, id);
    else
      next = std::min(due, next.value_or(due));
  }
  return next;
}

std::optional<timestamp> drain_handler::leave_last(service_entry& service) {
  constexpr timestamp check_interval = 500;
  // No successor can start on another agent, so the drain would never end.
  if (!drains_.empty() && !service.copies.are_mounted
      && !shared_volumes_of(service.last_spec().app()).empty())
    for (const auto& [id, one] : service.instances)
      if (one.leaving && !one.record.stopping())
        instances_.stop(service, id);
  if (!service.agents)
    return std::nullopt;
  std::map<std::string, std::string> by_agent;
  for (const auto& [id, one] : service.instances)
    if (one.leaving && !one.record.stopping())
      by_agent.emplace(one.record.agent_id(), id);
  if (by_agent.empty())
    return std::nullopt;
  std::optional<timestamp> next;
  for (const auto& entry : context_.table.services)
    if (!kind_of(entry.second.last_spec().app()).leaves_last)
      for (const auto& [id, one] : entry.second.instances)
        if (by_agent.erase(one.record.agent_id()) > 0)
          next = (context_.now / check_interval + 1) * check_interval;
  for (const auto& entry : by_agent)
    instances_.stop(service, entry.second);
  return next;
}

} // namespace agora::service
