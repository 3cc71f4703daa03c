// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/catalog/service_catalog.hpp"

#include "actors/discovery/catalog/unlisted_instances.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

constexpr size_t history_limit = 10'000;

size_t count_ready(const service_ptr& service) {
  if (!service)
    return 0;
  auto has_alternative = has_answering_instance(*service);
  return std::ranges::count_if(service->instances(), [&](const auto& one) {
    return is_routed(one, has_alternative);
  });
}

std::string top_tenant_of(const catalog::Service& service) {
  return top_tenant(service.definition().tenant());
}

/// What counts towards tenant_size_limit.
size_t counted_size(const catalog::Service& service) {
  return service.definition().tenant().empty()
           ? 0
           : 1 + service.instances_size() + service.ByteSizeLong() / 1024;
}

/// Without its first slash, an id could continue the name of its framework to
/// that of another.
bool is_service_id(const std::string& id) {
  return id != "/" && service::resolve_id(id) == id;
}

/// A name server that fails must not empty a backend.
void keep_addresses(catalog::Service& service, const catalog::Service& before) {
  std::map<std::string, std::string> known;
  for (auto& one : *service.mutable_instances()) {
    if (!one.address().empty() || one.has_task_address())
      continue;
    if (known.empty())
      for (const auto& old : before.instances())
        known.emplace(old.host(), agent_address_of(old));
    if (const auto& address = known[one.host()]; !address.empty())
      one.set_address(address);
  }
}

} // namespace

std::string name_of(const catalog::Service& service) {
  return service.framework() + service.definition().id();
}

bool is_visible_to(const catalog::Service& service, std::string_view role) {
  return is_within_role(service.definition().tenant(), role);
}

void service_catalog::put(catalog::Service service) {
  if (!is_framework_name(service.framework())
      || !is_service_id(service.definition().id()))
    return;
  auto name = name_of(service);
  if (auto before = find(name)) {
    keep_addresses(service, *before);
    if (before->SerializeAsString() == service.SerializeAsString())
      return;
  }
  if (has_room(service))
    set(name, std::make_shared<const catalog::Service>(std::move(service)));
  else
    oversized_[service.framework()] = name;
}

void service_catalog::mirror(const std::string& name, service_ptr service) {
  if (auto before = find(name);
      before != service
      && (!before || !service
          || before->SerializeAsString() != service->SerializeAsString()))
    set(name, std::move(service));
}

void service_catalog::mark_all_changed() {
  for (const auto& entry : services_)
    changed_.insert(entry.first);
}

bool service_catalog::has_room(const catalog::Service& service) const {
  auto tenant = top_tenant_of(service);
  auto used = sizes_.contains(tenant) ? sizes_.at(tenant) : 0;
  if (auto before = find(name_of(service));
      before && top_tenant_of(*before) == tenant)
    used -= counted_size(*before);
  return used + counted_size(service) <= tenant_size_limit;
}

void service_catalog::set(const std::string& name, service_ptr service) {
  if (service)
    sizes_[top_tenant_of(*service)] += counted_size(*service);
  if (auto before = find(name)) {
    auto tenant = top_tenant_of(*before);
    sizes_[tenant] -= counted_size(*before);
    if (sizes_[tenant] == 0)
      sizes_.erase(tenant);
  }
  ready_instances_ += count_ready(service);
  ready_instances_ -= count_ready(find(name));
  changed_.insert(name);
  ++revision_;
  auto last = service ? service : find(name);
  history_.emplace_back(name, last ? last->definition().tenant() : "");
  if (history_.size() > history_limit)
    history_.pop_front();
  if (service)
    services_[name] = std::move(service);
  else
    services_.erase(name);
}

void service_catalog::update(const std::string& name,
                             std::optional<catalog::Service> listed,
                             uint64_t generation) {
  if (listed) {
    // These are discovery's own fields, whatever a framework sends.
    listed->clear_generation();
    listed->clear_listed();
    listed->clear_refused_host();
    for (auto& one : *listed->mutable_instances()) {
      one.clear_is_unlisted();
      one.clear_is_confirmed();
      one.clear_is_held();
    }
  }
  auto before = find(name);
  if (before && before->has_generation()) {
    generation = std::max(generation, before->generation());
    listed = add_unlisted(std::move(listed), *before, generation);
  }
  if (!listed)
    return set(name, nullptr);
  if (generation > 0)
    listed->set_generation(generation);
  put(std::move(*listed));
}

void service_catalog::forget(const std::string& name, const std::string& id) {
  auto rest = *find(name);
  auto listed = listed_part(rest);
  rest.mutable_instances()->erase(
    std::ranges::find(rest.instances(), id, &catalog::Instance::id));
  put(std::move(rest));
  update(name, listed.has_definition() ? std::optional{listed} : std::nullopt,
         0);
}

void service_catalog::replace(catalog::Snapshot snapshot, bool is_of_tenant) {
  oversized_.erase(snapshot.framework());
  std::set<std::string> stale;
  for (const auto& [name, service] : services_) {
    if (service->framework() != snapshot.framework())
      continue;
    stale.insert(name);
    if (!is_of_tenant && service->has_generation()
        && snapshot.generation() > service->generation())
      restored_ = snapshot.generation();
  }
  auto generation
    = snapshot.has_generation() ? snapshot.generation() : restored_;
  generations_[snapshot.framework()] = generation;
  for (auto& service : *snapshot.mutable_services()) {
    if (!is_service_id(service.definition().id()))
      continue;
    service.set_framework(snapshot.framework());
    auto name = name_of(service);
    stale.erase(name);
    update(name, std::move(service), generation);
  }
  for (const auto& name : stale) {
    // It was listed since the restore, so a user has deleted it.
    if (auto before = find(name);
        before->has_listed() && generation <= before->generation())
      set(name, nullptr);
    else
      update(name, std::nullopt, generation);
  }
}

void service_catalog::apply(const std::string& framework,
                            const catalog::Change& change) {
  if (!is_service_id(change.id()))
    return;
  auto before = find(framework + change.id());
  if (change.removed()) {
    if (before)
      set(name_of(*before), nullptr);
    return;
  }
  const auto& old
    = before ? listed_part(*before) : catalog::Service::default_instance();
  std::map<std::string_view, const catalog::Instance*> instances;
  for (const auto* list : {&old.instances(), &change.instances()})
    for (const auto& one : *list)
      instances[one.id()] = &one;
  for (const auto& id : change.ended_instances())
    instances.erase(id);
  catalog::Service after;
  after.set_framework(framework);
  *after.mutable_definition()
    = change.has_definition() ? change.definition() : old.definition();
  for (const auto& entry : instances)
    *after.add_instances() = *entry.second;
  update(framework + change.id(), std::move(after), generations_[framework]);
}

void service_catalog::keep_only(const std::set<std::string>& frameworks) {
  std::vector<std::string> stale;
  for (const auto& [name, service] : services_)
    if (!frameworks.contains(service->framework()))
      stale.push_back(name);
  for (const auto& name : stale)
    update(name, std::nullopt, restored_);
  std::erase_if(generations_, [&](const auto& entry) {
    return !frameworks.contains(entry.first);
  });
}

service_ptr service_catalog::find(const std::string& name) const {
  auto found = services_.find(name);
  return found != services_.end() ? found->second : nullptr;
}

size_t service_catalog::silent_instances() const {
  size_t count = 0;
  for (const auto& entry : services_)
    for (const auto& one : entry.second->instances())
      count += one.is_silent() || one.is_displaced() ? 1 : 0;
  return count;
}

std::string service_catalog::position() const {
  return epoch_ + "-" + std::to_string(revision_);
}

std::optional<std::set<std::string>>
service_catalog::changed_after(std::string_view since,
                               std::string_view role) const {
  auto seen = UINT64_MAX;
  if (since.starts_with(epoch_ + "-"))
    seen = leading_number(since.substr(epoch_.size() + 1), seen);
  if (seen > revision_ || revision_ - seen > history_.size())
    return std::nullopt;
  std::set<std::string> names;
  for (auto i = history_.size() - (revision_ - seen); i < history_.size(); ++i)
    if (is_within_role(history_[i].second, role))
      names.insert(history_[i].first);
  return names;
}

bool service_catalog::has_changes(std::string_view since,
                                  std::string_view role) const {
  auto names = changed_after(since, role);
  return !names || !names->empty();
}

json_value service_catalog::view(std::string_view since,
                                 std::string_view role) const {
  auto names = changed_after(since, role);
  json_array present;
  json_array removed;
  if (!names)
    for (const auto& entry : services_)
      if (is_visible_to(*entry.second, role))
        present.push_back(service_view(*entry.second));
  for (const auto& name : names.value_or(std::set<std::string>{})) {
    if (auto service = find(name); service && is_visible_to(*service, role))
      present.push_back(service_view(*service));
    else
      removed.emplace_back(name);
  }
  return json_object{{"position", position()},
                     {"complete", !names},
                     {"services", std::move(present)},
                     {"removed", std::move(removed)}};
}

json_value service_view(const catalog::Service& service) {
  auto has_alternative = has_answering_instance(service);
  json_array ports;
  for (const auto& port : service.definition().ports()) {
    auto index = static_cast<int>(ports.size());
    json_array endpoints;
    for (const auto& one : service.instances())
      if (is_routed(one, has_alternative) && index < one.ports_size()
          && one.ports(index) > 0)
        endpoints.emplace_back(json_object{
          {"instance", one.id()},
          {"host", one.has_task_address() ? one.address() : one.host()},
          {"address", one.address()},
          {"port", one.ports(index)}});
    ports.emplace_back(json_object{{"name", port.name()},
                                   {"servicePort", port.service_port()},
                                   {"protocol", port.protocol()},
                                   {"endpoints", std::move(endpoints)}});
  }
  return json_object{{"name", name_of(service)},
                     {"framework", service.framework()},
                     {"id", service.definition().id()},
                     {"ports", std::move(ports)}};
}

} // namespace agora::discovery
