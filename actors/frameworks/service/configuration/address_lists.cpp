// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/configuration/address_lists.hpp"

#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/service/balancing/catalog_publisher.hpp"
#include "actors/frameworks/service/model/text_template.hpp"
#include "actors/frameworks/service/state/orphans.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr size_t address_list_bytes = size_t{32} << 10;

using listed_instances = std::vector<catalog::Instance>;

/// With `keeps_address`, a reservation stands for its instance while that is
/// down.
listed_instances list_by_number(const service_table& table,
                                const catalog::Service& entry, uint32_t count,
                                bool keeps_address) {
  std::map<uint32_t, catalog::Instance> by_number;
  for (const auto& id : table.reservations_of(entry.definition().id())) {
    const auto& record = table.reservations.at(id);
    if (record.state() == ReservationRecord::RELEASING || !keeps_address)
      continue;
    auto& one = by_number[record.number()];
    one.set_number(record.number());
    one.set_host(record.place().hostname());
    *one.mutable_ports() = record.ports();
  }
  for (const auto& one : entry.instances())
    if (one.state() != catalog::Instance::UNREACHABLE
        || !by_number.contains(one.number()))
      by_number[one.number()] = one;
  listed_instances listed;
  for (auto& [number, one] : by_number)
    if (number < count)
      listed.push_back(std::move(one));
  return listed;
}

listed_instances list_by_state(const catalog::Service& entry, bool is_own) {
  listed_instances listed;
  for (const auto& one : entry.instances())
    if (one.state() == catalog::Instance::READY || one.was_ready()
        || (is_own && one.state() < catalog::Instance::DRAINING))
      listed.push_back(one);
  return listed;
}

address_list format_addresses(const listed_instances& listed,
                              const AddressList& wanted, int port) {
  std::string text;
  for (const auto& one : listed) {
    task_variables values{{"host", one.host()}};
    if (one.has_number())
      values["number"] = std::to_string(one.number());
    if (port < one.ports_size() && one.ports(port) != 0)
      values["port"] = std::to_string(one.ports(port));
    // An instance of another version may lack the port.
    auto item = expand_template(wanted.format(), delimiters::braces, values,
                                address_list_bytes);
    if (!item)
      continue;
    auto separator = text.empty() ? "" : wanted.separator();
    if (text.size() + separator.size() + item->size() > address_list_bytes)
      return {text, "the list has more than 32 KiB"};
    text += separator + *item;
  }
  return {text, {}};
}

std::optional<catalog::Service> find_in_catalog(const service_table& table,
                                                const AddressList& wanted) {
  const auto& id = wanted.app();
  if (const auto* service = table.find(id)) {
    // During an upgrade, the port may be one that only the new version has.
    const auto* spec = table.effective_spec(*service);
    auto has_port
      = spec != nullptr
        && (wanted.has_port()
              ? std::ranges::count(spec->app().port_definitions(),
                                   wanted.port(), &PortDefinition::name)
                  > 0
              : service->record.original().app().port_definitions().empty());
    return catalog_entry(table, *service, has_port ? spec : nullptr);
  }
  auto found = table.discovered.find(id);
  return found != table.discovered.end() ? std::optional{found->second}
                                         : std::nullopt;
}

address_list make_address_list(const service_table& table,
                               const AddressList& wanted, bool is_own) {
  const auto& id = wanted.app();
  auto entry = find_in_catalog(table, wanted);
  if (!entry)
    return {{}, "there is no app " + id};
  const auto& ports = entry->definition().ports();
  auto port = wanted.has_port() ? std::ranges::find(
                ports, wanted.port(), &catalog::Definition::Port::name)
                                : ports.begin();
  auto parts = placeholders_in(wanted.format(), delimiters::braces);
  if (port == ports.end() && parts.contains("port"))
    return {{},
            id + " has no port"
              + (wanted.has_port() ? " named " + wanted.port() : "")};
  const auto* service = table.find(id);
  const auto* spec
    = service != nullptr ? table.effective_spec(*service) : nullptr;
  auto count = spec != nullptr ? spec->app().instances() : 0;
  if (const auto* running
      = service != nullptr ? orphan_spec(*service) : nullptr) {
    spec = running;
    count = instances_to_keep(*service, *running);
  }
  auto is_numbered = spec != nullptr && spec->app().numbered();
  if (!is_numbered && parts.contains("number"))
    return {{}, id + " is not numbered"};
  auto listed = is_numbered ? list_by_number(table, *entry, count,
                                             !has_named_network(spec->app()))
                            : list_by_state(*entry, is_own);
  std::ranges::transform(listed, listed.begin(), as_reached);
  std::erase_if(listed, [](const auto& one) {
    return one.has_task_address() && one.host().empty();
  });
  auto list
    = format_addresses(listed, wanted, static_cast<int>(port - ports.begin()));
  if (is_numbered && listed.size() < count)
    list.obstacle = "only " + std::to_string(listed.size()) + " of the "
                    + std::to_string(count) + " instances of " + id
                    + " are placed";
  else if (list.text.empty() && !is_own)
    list.obstacle = id + " has no ready instance";
  return list;
}

} // namespace

address_lists list_addresses(const service_table& table, const App& app) {
  address_lists lists;
  for (const auto& entry : app.addresses()) {
    auto is_own = entry.second.app() == app.id();
    auto& list = lists[entry.first]
      = make_address_list(table, entry.second, is_own);
    list.is_own = is_own;
    if (!entry.second.required())
      list.obstacle.clear();
  }
  return lists;
}

bool blocks_launch(const address_lists& lists) {
  return std::ranges::any_of(lists, [](const auto& entry) {
    return !entry.second.is_own && !entry.second.obstacle.empty();
  });
}

} // namespace agora::service
