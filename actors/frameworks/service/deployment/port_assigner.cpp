// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/port_assigner.hpp"

#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/model/published_ports.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"

#include <algorithm>
#include <charconv>

namespace agora::service {

namespace {

constexpr interval default_service_ports{10'000, 29'999};

bool has_port(const Spec* spec, uint32_t port) {
  return spec != nullptr && !spec->app().require_ports()
         && std::ranges::count(spec->app().port_definitions(), port,
                               &PortDefinition::port)
              > 0;
}

/// 0 unless it is a HAPROXY_n_PORT label.
uint32_t port_of_label(const std::string& key, const std::string& value) {
  uint32_t port = 0;
  if (key.starts_with("HAPROXY_") && key.ends_with("_PORT"))
    std::from_chars(trim_blanks(value).data(), value.data() + value.size(),
                    port);
  return port;
}

/// Balancers give each number to one app, on whichever address it listens.
void add_further_ports(const App& app, std::set<uint32_t>& into) {
  for (const auto& one : published_ports_of(app))
    into.insert(one.number);
  for (const auto& label : app.labels())
    if (label.first.ends_with("_LOOPBACK"))
      into.insert(leading_number<uint32_t>(label.second));
}

ranges highest_of(const ranges& ports, uint64_t count) {
  std::vector<interval> taken;
  for (auto at = ports.intervals().rbegin();
       at != ports.intervals().rend() && count > 0; ++at) {
    auto size = std::min(count, at->last - at->first + 1);
    taken.push_back({at->last - size + 1, at->last});
    count -= size;
  }
  return *ranges::from_intervals(std::move(taken));
}

} // namespace

port_assigner::port_assigner(const service_change& change,
                             const service_table& table)
  : table_(table),
    pool_(table.scope.service_ports.value_or(
      *ranges::from_intervals({default_service_ports}))),
    named_(change.reserved_ports.begin(), change.reserved_ports.end()) {
  for (const auto& entry : table.children)
    of_tenants_ = of_tenants_.united(
      service_ports_of(table.find(entry.first)->last_spec().app()));
  if (table.groups.at("/").has_restore())
    for (const auto& entry : table.services)
      if (const auto* running = orphan_spec(entry.second))
        for (const auto& port : running->app().port_definitions())
          of_orphans_.insert(port.port());
  for (const auto& [id, spec] : change.services)
    if (spec && !spec->has_pod())
      for (const auto& port : spec->app().port_definitions())
        named_.insert(port.port());
  for (const auto& [id, spec] : change.services)
    if (spec)
      add_further_ports(spec->app(), published_);
  for (const auto& [id, service] : table_.services)
    add_further_ports(service.record.target().app(), published_);
}

void port_assigner::check_own(uint32_t port, const std::string& path,
                              findings& found) const {
  auto name = "service port " + std::to_string(port);
  found.require(!of_tenants_.contains(port), path,
                name + " belongs to a tenant");
  if (table_.scope.service_ports && !pool_.contains(port))
    found.require(false, path,
                  name + " is not one of this framework's, which are "
                    + service_ports_text(pool_) + "; 0 chooses one");
}

void port_assigner::check_labels(const App& app, const Spec* before,
                                 findings& found) const {
  for (const auto& [key, value] : app.labels()) {
    auto port = port_of_label(key, value);
    auto is_kept = before != nullptr && before->app().labels().contains(key)
                   && before->app().labels().at(key) == value;
    if (port != 0 && !is_kept)
      check_own(port, "/labels/" + key, found);
  }
  for (const auto& one : published_ports_of(app)) {
    found.require(!of_tenants_.contains(one.number), "/publish",
                  "port " + one.name() + " belongs to a tenant");
    if (table_.scope.service_ports && !pool_.contains(one.number))
      found.require(false, "/publish",
                    "port " + one.name()
                      + " is not among this tenant's service ports, "
                      + service_ports_text(pool_)
                      + "; `agora tenant update --service-ports` adds it");
  }
}

void port_assigner::assign(App& app, const Spec* before, findings& found) {
  // A tenant's API has no service port: balancers must not publish it.
  if (app.has_tenant())
    return assign_to_tenant(app, found);
  for (int i = 0; i < app.port_definitions_size() && !app.require_ports();
       ++i) {
    auto& port = *app.mutable_port_definitions(i);
    if (port.port() == 0) {
      port.set_port(earlier_port(before, i));
      if (port.port() == 0)
        port.set_port(free_port());
      found.require(port.port() != 0, "/portDefinitions",
                    table_.scope.path.empty()
                      ? "no service port is free"
                      : "no service port is free; `agora tenant update "
                        "--service-ports` adds more");
      continue;
    }
    auto is_kept
      = has_port(before, port.port())
        || (before != nullptr
            && has_port(table_.find(app.id())->old_spec(), port.port()));
    if (!is_kept)
      check_own(port.port(), "/portDefinitions", found);
    if (table_.port_users().at(port.port()) > (is_kept ? 1 : 0))
      found.warn(app.id(), "service port " + std::to_string(port.port())
                             + " is also used by another app");
  }
}

void port_assigner::assign_to_tenant(App& app, findings& found) {
  constexpr uint64_t ports_per_tenant = 200;
  const auto* known = table_.find(app.id());
  // A restore has lost them. With "none", balancers would drop those in use.
  if (known != nullptr && !known->last_spec().app().tenant().has_service_ports()
      && !app.tenant().has_service_ports())
    return;
  // Its apps keep the ports that they have, so none is ever taken away.
  auto kept
    = known != nullptr ? service_ports_of(known->last_spec().app()) : ranges{};
  auto added = service_ports_of(app).without(kept);
  if (known == nullptr || !added.empty())
    for (const auto& entry : table_.services)
      for (const auto& label : entry.second.last_spec().app().labels())
        named_.insert(port_of_label(label.first, label.second));
  if (known == nullptr && !app.tenant().has_service_ports()) {
    auto free = unused(pool_);
    added = highest_of(free, std::min(ports_per_tenant, free.count() / 4));
    if (added.empty())
      found.warn(app.id(), "gets no service ports, because too few are free");
  }
  auto taken = added.without(
    unused(table_.scope.service_ports ? added.intersected(pool_) : added));
  found.require(taken.empty(), "/tenant/servicePorts",
                service_ports_text(taken)
                  + ": in use, or not among the parent's service ports");
  of_tenants_ = of_tenants_.united(added);
  app.mutable_tenant()->set_service_ports(
    service_ports_text(kept.united(added)));
}

ranges port_assigner::unused(const ranges& among) const {
  auto candidates = among.without(of_tenants_);
  std::vector<interval> free;
  for (const auto& part : candidates.intervals()) {
    for (auto port = part.first; port <= part.last; ++port) {
      if (table_.port_users().at(port) > 0
          || named_.contains(static_cast<uint32_t>(port)))
        continue;
      if (!free.empty() && free.back().last + 1 == port)
        free.back().last = port;
      else if (free.size() < ranges::intervals_limit)
        free.push_back({port, port});
    }
  }
  return *ranges::from_intervals(std::move(free));
}

uint32_t port_assigner::earlier_port(const Spec* before, int index) {
  if (before == nullptr || index >= before->app().port_definitions_size())
    return 0;
  auto port = before->app().port_definitions(index).port();
  // With requirePorts it was a host port, which may be anyone's service port.
  auto is_own = !of_tenants_.contains(port)
                && (!table_.scope.service_ports || pool_.contains(port)
                    || has_port(before, port));
  return is_own && named_.insert(port).second ? port : 0;
}

uint32_t port_assigner::free_port() {
  for (const auto& part : pool_.intervals()) {
    for (next_ = std::max(next_, part.first); next_ <= part.last; ++next_) {
      auto port = static_cast<uint32_t>(next_);
      if (table_.port_users()[port] == 0 && !of_tenants_.contains(port)
          && !of_orphans_.contains(port) && !published_.contains(port)
          && named_.insert(port).second)
        return port;
    }
  }
  return 0;
}

} // namespace agora::service
