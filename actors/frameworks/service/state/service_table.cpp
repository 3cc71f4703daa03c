// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/service_table.hpp"

#include "actors/frameworks/definition/key_guards.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/state/succession.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace agora::service {

namespace {

constexpr size_t ended_deployments_limit = 10'000;

std::string version_key(const std::string& id, timestamp version) {
  return "version" + id + "/" + std::to_string(version);
}

std::string group_key(const std::string& id) {
  return id == "/" ? "group" : "group" + id;
}

bool needs_this_release(const Spec* spec) {
  static const key_guards guards{*Spec::descriptor()};
  return spec != nullptr && guards.uses_new_key(*spec);
}

/// What to write for a record of a map: nothing erases its key.
template <class Map, class Record = std::identity>
std::optional<std::string> stored_form(const Map& all, const std::string& id,
                                       Record record_of = {}) {
  auto found = all.find(id);
  if (found == all.end())
    return std::nullopt;
  return std::invoke(record_of, found->second).SerializeAsString();
}

} // namespace

void set_instances(Spec& spec, uint32_t instances) {
  spec.mutable_app()->set_instances(instances);
  if (spec.has_pod())
    spec.mutable_pod()->mutable_scaling()->set_instances(instances);
}

const Spec* service_entry::find_version(timestamp version) const {
  if (record.has_target() && record.target().version() == version)
    return &record.target();
  auto found = history.find(version);
  return found != history.end() ? &found->second : nullptr;
}

const Spec* service_entry::old_spec() const {
  if (record.old_version() == 0 || record.target().app().instances() == 0
      || !record.has_target())
    return nullptr;
  const auto* old = record.original().version() == record.old_version()
                      ? &record.original()
                      : find_version(record.old_version());
  return old != nullptr && old->config() != record.target().config()
             && old->app().instances() > 0
           ? old
           : nullptr;
}

bool service_entry::has_canary() const {
  return record.target().unproven() && old_spec() != nullptr
         && !old_spec()->inferred();
}

bool service_entry::is_rejected(const Spec& version) const {
  // Older schedulers have stored only this.
  const auto& last = record.last_canary();
  return version.config() != record.target().config()
         && (std::ranges::count(record.rejected_configs(), version.config()) > 0
             || (last.version() == version.config() && !last.promoted()));
}

bool service_entry::has_worked(const Spec& version) const {
  return std::ranges::any_of(instances, [&](const auto& entry) {
    return entry.second.record.config() == version.config()
           && entry.second.has_worked();
  });
}

const Spec* service_entry::find_config(timestamp config) const {
  for (const auto* spec : {&record.target(), &record.original()})
    if (spec->has_app() && spec->config() == config)
      return spec;
  for (const auto& entry : history)
    if (entry.second.config() == config)
      return &entry.second;
  return nullptr;
}

service_table::service_table(kit::commit_queue& commits)
  : deleted(commits),
    requirements(commits),
    commits_(commits),
    port_users_(UINT16_MAX + 1) {
  groups.try_emplace("/");
}

status service_table::load(const std::string& key, const std::string& value) {
  if (key.starts_with(deleted_table::prefix))
    return deleted.load(value);
  auto kind = key.substr(0, key.find('/'));
  auto id = kind == key ? "/" : key.substr(kind.size());
  google::protobuf::Message* record = nullptr;
  Spec version;
  if (kind == "service")
    record = &find_or_add(id).record;
  else if (kind == "version")
    record = &version;
  else if (kind == "failure")
    record = &find_or_add(id).failure;
  else if (kind == "instance")
    record = &find_or_add(parse_task_id(id.substr(1)).service)
                .instances[id.substr(1)]
                .record;
  else if (kind == "group")
    record = &groups[id];
  else if (kind == "deployment")
    record = &ended_deployments[id.substr(1)];
  else if (kind == "callbacks")
    record = &callbacks;
  else if (kind == "balancer")
    record = &balancers[id.substr(1)].record;
  else if (kind == "rule")
    record = &rules[id];
  else if (kind == "reserved")
    record = &reservations[id.substr(1)];
  else if (kind == "child")
    record = &children[id].record;
  else
    return fail(errc::version_mismatch,
                "key \"" + key + "\" was stored by a newer version of Agora");
  if (!record->ParseFromString(value))
    return fail(errc::store_corrupt, "key \"" + key + "\" cannot be parsed");
  if (kind == "version")
    find_or_add(parent_of(id)).history.emplace(version.version(), version);
  return {};
}

void service_table::finish_loading() {
  std::erase_if(ended_deployments, [&](const auto& entry) {
    const auto& [id, record] = entry;
    newest_version = std::max(newest_version, record.version());
    if (record.outcome() == DeploymentRecord::RUNNING)
      deployments[id] = {id, record, {}, {}};
    else
      ended_order_.emplace(record.version(), id);
    return record.outcome() == DeploymentRecord::RUNNING;
  });
  std::erase_if(balancers, [&](const auto& entry) {
    return entry.second.record.is_lost() && lost_balancers.insert(entry).second;
  });
  for (auto& [id, service] : services) {
    service.id = id;
    if (!service.record.has_old_version() && lock_of(service) != nullptr)
      service.record.set_old_version(service.record.original().version());
    account(service, 1);
    for (auto& entry : service.instances)
      entry.second.confirmed = false;
    auto running = deployments.find(service.record.deployment());
    if (running == deployments.end())
      continue;
    auto& [name, record, steps, pending] = running->second;
    steps.resize(std::max<size_t>(steps.size(), service.record.step() + 1));
    steps[service.record.step()].insert(id);
    if (service.record.step() == record.step())
      pending.insert(id);
  }
}

std::set<std::string> service_entry::vacant_agents() const {
  auto vacant = agents ? agents->matching : std::set<std::string>{};
  for (const auto& entry : instances)
    vacant.erase(entry.second.record.agent_id());
  return vacant;
}

service_entry& service_table::find_or_add(const std::string& id) {
  if (auto* known = find(id))
    return *known;
  auto& [key, added] = *services.try_emplace(id).first;
  index_.emplace(key, &added);
  return added;
}

service_entry* service_table::find(const std::string& id) {
  if (auto known = index_.find(id); known != index_.end())
    return known->second;
  auto found = services.find(id);
  return found != services.end() ? &found->second : nullptr;
}

const service_entry* service_table::find(const std::string& id) const {
  if (auto known = index_.find(id); known != index_.end())
    return known->second;
  auto found = services.find(id);
  return found != services.end() ? &found->second : nullptr;
}

const Spec* service_table::target_of(const std::string& id) const {
  const auto* service = find(id);
  return service != nullptr ? service->target() : nullptr;
}

const deployment* service_table::lock_of(const service_entry& service) const {
  auto found = deployments.find(service.record.deployment());
  return found != deployments.end() ? &found->second : nullptr;
}

const deployment*
service_table::blocker_of(const service_entry& service) const {
  const auto* lock = lock_of(service);
  // A deletion is complete only when its deployment has ended.
  auto is_done = lock != nullptr && service.target() != nullptr
                 && lock->record.step() >= service.record.step()
                 && !lock->pending.contains(service.id);
  return is_done ? nullptr : lock;
}

const Spec* service_table::effective_spec(const service_entry& service) const {
  const auto* lock = lock_of(service);
  if ((lock == nullptr || lock->record.step() >= service.record.step())
      && !is_unprepared(service.record.target()))
    return service.target();
  return service.record.has_original() ? &service.record.original() : nullptr;
}

void service_table::account(const service_entry& service, int sign) {
  auto add = [sign](auto& sum, size_t amount) {
    sum = sign > 0 ? sum + amount : sum - amount;
  };
  const auto& target = service.record.target();
  add(total_.bytes, service.record.ByteSizeLong());
  for (const auto& entry : service.history)
    add(total_.bytes, entry.second.ByteSizeLong());
  if (is_framework(service.last_spec().app()))
    children.try_emplace(service.id);
  if (service.target() == nullptr)
    return;
  add(total_.instances, target.app().instances());
  // A scheduler runs in a role of its own.
  add(role_users_[target.app().role()], is_framework(target.app()) ? 0 : 1);
  if (role_users_[target.app().role()] == 0)
    role_users_.erase(target.app().role());
  std::set<uint32_t> ports;
  for (const auto* spec : {&target, service.old_spec()})
    if (spec != nullptr && !spec->has_pod())
      for (const auto& port : spec->app().port_definitions())
        ports.insert(port.port());
  for (auto port : ports)
    add(port_users_.at(port), 1);
}

void service_table::retarget(const std::string& id, std::optional<Spec> target,
                             const std::string& deployment_id, uint32_t step,
                             bool interrupted) {
  auto& service = find_or_add(id);
  auto& record = service.record;
  account(service, -1);
  interrupted
    = interrupted || service.has_canary() || is_unprepared(record.target());
  auto keeps_original
    = target ? prepare_succession(service, *target, interrupted) : interrupted;
  service.id = id;
  if (record.has_target()) {
    auto version = record.target().version();
    service.history[version] = record.target();
    commits_.write(version_key(id, version),
                   record.target().SerializeAsString());
  }
  if (service.history.size() >= versions_limit) {
    commits_.write(version_key(id, service.history.begin()->first),
                   std::nullopt);
    service.history.erase(service.history.begin());
  }
  // An unprepared version has never run, so nothing may return to it.
  if ((!keeps_original && !is_unprepared(record.target()))
      || !record.has_original())
    record.set_allocated_original(record.release_target());
  if (target && is_unprepared(record.original()))
    record.clear_original();
  if (target && target->config() == target->version())
    record.clear_failed_job();
  record.clear_target();
  if (target)
    *record.mutable_target() = std::move(*target);
  // A version that was never started would pass its deployment unchecked.
  record.clear_asleep_since();
  record.set_deployment(deployment_id);
  record.set_step(step);
  account(service, 1);
  save_service(service);
}

void service_table::edit(service_entry& service,
                         const std::function<void(ServiceRecord&)>& change) {
  account(service, -1);
  change(service.record);
  account(service, 1);
  save_service(service);
}

void service_table::finish_upgrade(service_entry& service) {
  edit(service, [](ServiceRecord& record) {
    record.set_old_version(0);
  });
}

void service_table::set_accounted_instances(service_entry& service,
                                            uint32_t count) {
  if (service.record.accounted_instances() != count)
    edit(service, [count](ServiceRecord& record) {
      record.set_accounted_instances(count);
    });
}

void service_table::add_version(const Spec& spec) {
  auto& service = find_or_add(spec.app().id());
  service.id = spec.app().id();
  // A task from after a promotion knows better than the canaries.
  if (auto known = service.history.find(spec.version());
      known != service.history.end() && known->second.unproven()
      && !spec.unproven())
    total_.bytes -= known->second.ByteSizeLong();
  else if (service.find_version(spec.version()) != nullptr)
    return;
  service.history[spec.version()] = spec;
  service.noted_specs = {};
  total_.bytes += spec.ByteSizeLong();
  newest_version = std::max(newest_version, spec.version());
  commits_.write(version_key(service.id, spec.version()),
                 spec.SerializeAsString());
}

void service_table::set_original(const Spec& spec, timestamp claimed_at) {
  edit(services.at(spec.app().id()), [&](ServiceRecord& record) {
    *record.mutable_original() = spec;
    record.set_old_version(spec.version());
    record.set_original_claimed_at(claimed_at);
    if (!record.has_target())
      record.set_claimed_at(claimed_at);
  });
}

void service_table::note_requirements(const service_entry& service) {
  // A running deployment may be rolled back to the original.
  const std::array specs{
    &service.last_spec(), service.old_spec(),
    lock_of(service) != nullptr ? &service.record.original() : nullptr};
  if (std::exchange(service.noted_specs, specs) != specs)
    requirements.note(service.id,
                      std::ranges::any_of(specs, needs_this_release));
}

void service_table::save_service(const service_entry& service) {
  service.noted_specs = {};
  note_requirements(service);
  commits_.write("service" + service.id, service.record.SerializeAsString());
}

void service_table::erase_service(const std::string& id) {
  requirements.note(id, false);
  index_.erase(id);
  auto removed = services.extract(id);
  account(removed.mapped(), -1);
  for (const auto& entry : removed.mapped().history)
    commits_.write(version_key(removed.key(), entry.first), std::nullopt);
  if (children.erase(removed.key()) > 0)
    commits_.write("child" + removed.key(), std::nullopt);
  commits_.write("failure" + removed.key(), std::nullopt);
  commits_.write("service" + removed.key(), std::nullopt);
}

void service_table::save_instance(const std::string& id,
                                  const instance& which) {
  commits_.write("instance/" + id, which.record.SerializeAsString());
}

void service_table::erase_instance(service_entry& service,
                                   const std::string& id) {
  commits_.write("instance/" + id, std::nullopt);
  service.instances.erase(service.instances.find(id));
}

void service_table::save_failure(const service_entry& service) {
  commits_.write("failure" + service.id, service.failure.SerializeAsString());
}

void service_table::save_group(const std::string& id) {
  commits_.write(group_key(id), groups.at(id).SerializeAsString());
}

void service_table::erase_group(const std::string& id) {
  commits_.write(group_key(id), std::nullopt);
  groups.erase(id);
}

void service_table::save_deployment(const deployment& which) {
  commits_.write("deployment/" + which.id, which.record.SerializeAsString());
}

void service_table::end_deployment(const std::string& id) {
  auto ended = std::move(deployments.extract(id).mapped());
  ended.record.clear_original_groups();
  ended.record.clear_created_groups();
  save_deployment(ended);
  if (ended_order_.size() >= budget().history_limit(ended_deployments_limit)) {
    auto oldest = ended_order_.extract(ended_order_.begin()).value().second;
    commits_.write("deployment/" + oldest, std::nullopt);
    ended_deployments.erase(oldest);
  }
  ended_order_.emplace(ended.record.version(), ended.id);
  ended_deployments.emplace(ended.id, std::move(ended.record));
}

void service_table::save_child(const std::string& id) {
  commits_.write("child" + id, children.at(id).record.SerializeAsString());
}

void service_table::save_callbacks() {
  commits_.write("callbacks", callbacks.SerializeAsString());
}

void service_table::save_balancer(const std::string& name) {
  const auto& all = lost_balancers.contains(name) ? lost_balancers : balancers;
  commits_.write("balancer/" + name, stored_form(all, name, &balancer::record));
}

void service_table::save_rule(const std::string& id) {
  commits_.write("rule" + id, stored_form(rules, id));
}

void service_table::save_reservation(const std::string& id) {
  commits_.write("reserved/" + id, stored_form(reservations, id));
}

std::vector<std::string>
service_table::reservations_of(const std::string& service) const {
  std::vector<std::string> ids;
  auto prefix = make_instance_id(service, "");
  for (auto at = reservations.lower_bound(prefix);
       at != reservations.end() && at->first.starts_with(prefix); ++at)
    if (parse_task_id(at->first).service == service)
      ids.push_back(at->first);
  std::ranges::stable_sort(ids, {}, [this](const std::string& id) {
    return reservations.at(id).created_at();
  });
  return ids;
}

} // namespace agora::service
