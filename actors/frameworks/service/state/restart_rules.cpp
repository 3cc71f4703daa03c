// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/restart_rules.hpp"

#include "actors/frameworks/definition/docker_rules.hpp"
#include "actors/frameworks/service/model/capacity.hpp"
#include "actors/frameworks/service/model/port_promises.hpp"
#include "actors/frameworks/service/state/service_goal.hpp"

#include <algorithm>
#include <utility>

namespace agora::service {

const EndedInstances& ended_of(const service_entry& service, const Spec& spec) {
  for (const auto& one : service.record.ended())
    if (one.config() == spec.config())
      return one;
  return EndedInstances::default_instance();
}

size_t lasting_instances(const service_entry& service, const Spec& spec) {
  return excess(spec.app().instances(), ended_of(service, spec).succeeded());
}

bool take_command_end(service_table& table, service_entry& service,
                      const InstanceRecord& record, bool has_succeeded) {
  const auto* spec = service.find_config(record.config());
  // A canary's end is for its judge.
  if (spec == nullptr || !has_restart_policy(spec->app())
      || service.has_canary())
    return false;
  const auto& app = spec->app();
  const auto& rules = app.docker_rules();
  auto ended = ended_of(service, *spec);
  auto stays = rules.restart() == "no"
               || (has_succeeded && rules.restart() == "on-failure")
               || (rules.has_max_restarts()
                   && ended.restarts()
                        >= uint64_t{rules.max_restarts()} * app.instances());
  // A server that exits must neither displace the old version nor look fine.
  auto is_done = stays && has_succeeded
                 && !promises_any_port(app, table.rules.contains(service.id));
  ended.set_config(record.config());
  if (is_done)
    ended.set_succeeded(ended.succeeded() + 1);
  else if (stays)
    ended.set_failed(ended.failed() + 1);
  else
    ended.set_restarts(ended.restarts() + 1);
  table.edit(service, [&](ServiceRecord& edited) {
    for (const auto& one : std::exchange(*edited.mutable_ended(), {}))
      if (one.config() != ended.config()
          && service.find_config(one.config()) != nullptr)
        *edited.add_ended() = one;
    *edited.add_ended() = ended;
  });
  return is_done;
}

void forget_ends_at_zero(service_table& table, service_entry& service) {
  if (!service.record.ended().empty() && service.target() != nullptr
      && service.target()->app().instances() == 0)
    table.edit(service, [](ServiceRecord& edited) {
      edited.clear_ended();
    });
}

uint32_t choose_container(service_entry& service,
                          const InstanceRecord& record) {
  std::set<uint32_t> taken;
  for (const auto& [id, one] : service.instances)
    if (one.record.has_container() && one.record.config() == record.config())
      taken.insert(one.record.container());
  uint32_t chosen = 0;
  while (taken.contains(chosen))
    ++chosen;
  for (const auto& [number, agent] : service.ended_on)
    if (agent == record.agent_id() && !taken.contains(number))
      chosen = number;
  chosen = record.has_number() ? record.number() : chosen;
  service.ended_on.erase(chosen);
  return chosen;
}

bool has_started(const service_table& table, const std::string& id) {
  const auto* service = table.find(id);
  if (service == nullptr || service->target() == nullptr
      || table.blocker_of(*service) == nullptr)
    return true;
  const auto& spec = *service->target();
  return spec.app().instances() == 0 || ended_of(*service, spec).has_config()
         || std::ranges::any_of(service->instances, [&](const auto& entry) {
              const auto& record = entry.second.record;
              return record.config() == spec.config()
                     && record.has_started_at();
            });
}

std::string awaited_start(const service_table& table,
                          const service_entry& service) {
  for (const auto& id :
       service.record.target().app().docker_rules().after_start())
    if (has_turn(table, service) && !has_started(table, id)
        && !has_started(table, service.id))
      return id;
  return {};
}

bool has_unready_peer(const service_table& table, const App& app) {
  return std::ranges::any_of(
    app.docker_rules().after_start(), [&](const auto& id) {
      const auto* peer = table.find(id);
      return peer != nullptr && table.blocker_of(*peer) != nullptr;
    });
}

} // namespace agora::service
