// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/dns/name_table.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <climits>

namespace agora::discovery {

namespace {

constexpr size_t label_bytes = 63;

/// One label, as Mesos-DNS makes it of a task's name.
std::string dns_label(std::string_view text, size_t bytes = label_bytes) {
  auto label = ascii_lower(text.substr(0, bytes));
  std::ranges::replace_if(
    label,
    [](char c) {
      return !is_token({&c, 1}, "", 1);
    },
    '-');
  return label;
}

std::string backwards(const std::string& name) {
  return {name.rbegin(), name.rend()};
}

/// "/shop/web" of the framework "services" is the task "web.shop".
struct task_identity {
  std::string task;
  std::string framework;
  bool is_foreign = false;
};

/// The path "a/b" is "b.a", so that a tenant's names all lie below its own.
std::string reversed_path(std::vector<std::string> segments) {
  std::ranges::reverse(segments);
  return ascii_lower(join_words(segments, "."));
}

task_identity identify(const catalog::Service& service) {
  auto segments = split_words(service.definition().id(), "/");
  auto is_foreign = service.definition().has_owner() && segments.size() > 2
                    && segments.front() == "tasks";
  if (is_foreign)
    return {segments.back(),
            reversed_path({segments.begin() + 1, segments.end() - 1}), true};
  return {reversed_path(segments),
          reversed_path(split_words(service.framework(), "."))};
}

/// The records of a service, by what stands before its task's name.
struct service_records {
  std::set<dns_record> addresses;
  std::set<dns_record> agent_addresses;
  /// By the port's name, or "" for all ports, and the protocol.
  std::map<std::pair<std::string, std::string>, std::set<dns_record>> services;
  /// By their names below the framework's.
  std::map<std::string, dns_record> instances;
};

service_records records_of(const catalog::Service& service,
                           const task_identity& who) {
  constexpr size_t suffix_bytes = 17;
  const auto& ports = service.definition().ports();
  service_records made;
  auto has_alternative = has_answering_instance(service);
  for (const auto& one : service.instances()) {
    auto is_ready = is_routed(one, has_alternative);
    // Numbered peers must find each other before any of them is ready.
    auto is_peer
      = one.has_number() && one.state() != catalog::Instance::UNREACHABLE;
    if (one.address().empty() || one.is_displaced() || (!is_ready && !is_peer))
      continue;
    // The catalog lists frameworks of one name together.
    if (who.is_foreign
        && !one.id().starts_with(service.definition().owner() + "/"))
      continue;
    auto name = one.has_number()
                  ? std::to_string(one.number()) + "." + who.task
                  : dns_label(who.task, label_bytes - suffix_bytes) + "-"
                      + fingerprint(one.id());
    made.instances[name] = {one.address()};
    if (!is_ready)
      continue;
    made.addresses.insert({one.address()});
    if (!agent_address_of(one).empty())
      made.agent_addresses.insert({agent_address_of(one)});
    for (int i = 0; i < std::min(ports.size(), one.ports_size()); ++i) {
      const dns_record record{one.address(), name + "." + who.framework,
                              static_cast<uint16_t>(one.ports(i))};
      if (record.port == 0)
        continue;
      for (const auto& protocol : split_words(ports[i].protocol(), ",")) {
        made.services[{"", protocol}].insert(record);
        made.services[{dns_label(ports[i].name()), protocol}].insert(record);
      }
    }
  }
  // The names of a service without instances still belong to it.
  for (const auto& port : ports)
    for (const auto& protocol : split_words(port.protocol(), ","))
      for (const auto& name : {std::string{}, dns_label(port.name())})
        made.services.try_emplace({name, protocol});
  return made;
}

} // namespace

std::optional<host_kind> node_kind_of(const std::string& name) {
  if (name == "slave" || name == "_slave._tcp")
    return host_kind::agent;
  if (name == "leader" || name == "_leader._tcp" || name == "_leader._udp"
      || name.substr(0, name.find_last_not_of("0123456789") + 1) == "master")
    return host_kind::master;
  return std::nullopt;
}

void name_table::add_service(const std::string& pool_name,
                             const catalog::Service& service) {
  auto who = identify(service);
  // Those names are aliases in all other frameworks.
  if (("." + who.framework).ends_with(".slave"))
    return;
  auto records = records_of(service, who);
  auto add = [&](const std::string& name, const std::string& framework,
                 bool is_dashed, const record_list& list) {
    rank key{who.is_foreign, -static_cast<int>(framework.size()), is_dashed,
             pool_name, service.definition().id()};
    auto reversed = backwards(name + "." + framework);
    if (names_[reversed].emplace(key, list).second)
      by_pool_[pool_name].emplace_back(std::move(reversed), std::move(key));
  };
  // Under both spellings of the task's name, and with ".slave".
  auto add_all = [&](const std::string& before, const std::string& after,
                     const std::set<dns_record>& set) {
    auto list
      = std::make_shared<std::vector<dns_record>>(set.begin(), set.end());
    for (const auto& framework : {who.framework, who.framework + ".slave"})
      for (const auto& task : std::set{who.task, dns_label(who.task)})
        add(join_words({before, task, after}, ""), framework, task != who.task,
            list);
  };
  // The first record of a name and rank stays.
  if (records.agent_addresses != records.addresses)
    for (const auto& task : std::set{who.task, dns_label(who.task)})
      add(task, who.framework + ".slave", task != who.task,
          std::make_shared<std::vector<dns_record>>(
            records.agent_addresses.begin(), records.agent_addresses.end()));
  add_all("", "", records.addresses);
  for (const auto& [key, set] : records.services)
    add_all(key.first.empty() ? "_" : "_" + key.first + "._",
            "._" + ascii_lower(key.second), set);
  for (const auto& [name, record] : records.instances)
    add(name, who.framework, false,
        std::make_shared<std::vector<dns_record>>(1, record));
}

void name_table::put(const std::string& pool_name, const pool_ptr& changed) {
  if (auto before = by_pool_.extract(pool_name)) {
    for (const auto& [name, key] : before.mapped()) {
      auto found = names_.find(name);
      found->second.erase(key);
      if (found->second.empty())
        names_.erase(found);
    }
  }
  if (changed)
    for (const auto& member : changed->members)
      add_service(pool_name, *member);
}

void name_table::put_hosts(host_kind kind, const host_records& records) {
  // No service's pool begins with a colon.
  auto pool_name = ":hosts" + std::to_string(static_cast<int>(kind));
  put(pool_name, nullptr);
  const rank key{kind == host_kind::framework, INT_MIN, false, pool_name, ""};
  for (const auto& [name, set] : records) {
    names_[backwards(name)][key]
      = std::make_shared<std::vector<dns_record>>(set.begin(), set.end());
    by_pool_[pool_name].emplace_back(backwards(name), key);
  }
  loaded_.insert(kind);
}

dns_lookup name_table::find(const std::string& name, std::mt19937_64& random,
                            std::string* pool_name) const {
  // Resolvers would remember that the name does not exist.
  if (auto kind = node_kind_of(name); kind && !loaded_.contains(*kind))
    return {dns_lookup::outcome::not_loaded};
  auto key = backwards(name);
  auto found = names_.find(key);
  if (found == names_.end()) {
    // A name with others below it exists: RFC 8020.
    auto below = names_.lower_bound(key + ".");
    return {below != names_.end() && below->first.starts_with(key + ".")
              ? dns_lookup::outcome::found
              : dns_lookup::outcome::no_such_name};
  }
  const auto& all = *found->second.begin()->second;
  if (pool_name != nullptr)
    *pool_name = std::get<3>(found->second.begin()->first);
  dns_lookup answer;
  auto first = random() % std::max<size_t>(all.size(), 1);
  auto limit = node_kind_of(name) == host_kind::agent ? agent_records_limit
                                                      : records_limit;
  for (size_t i = 0; i < std::min(all.size(), limit); ++i)
    answer.records.push_back(all[(first + i) % all.size()]);
  std::ranges::shuffle(answer.records, random);
  return answer;
}

} // namespace agora::discovery
