// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/codec/framework_codec.hpp"

#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/service/framework_key.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <charconv>

namespace agora::service {

namespace {

void validate_tenant(const App& app, const std::string& path, findings& found) {
  auto name = app.id().substr(1);
  found.require(
    is_token(name, "-", 63), path + "/id",
    "a tenant's name has up to 63 lower-case letters, digits and '-'");
  found.require(!is_api_segment(name), path + "/id",
                "'" + name
                  + "' is part of the API's paths, and cannot name a tenant");
  if (auto ports = parse_service_ports(app.tenant().service_ports());
      !ports && app.tenant().has_service_ports())
    found.require(false, path + "/tenant/servicePorts", text_of(ports.error()));
}

} // namespace

void set_framework_defaults(json_value& definition) {
  if (definition["failover"].is_null() && definition["tenant"].is_null())
    return;
  // No task starts while its scheduler is away, so the first restarts are
  // quick.
  const json_object defaults{
    {"failover", json_object{}},
    {"backoffSeconds", 0.1},
    {"backoffFactor", 2},
    {"maxLaunchDelaySeconds", 30},
    {"cpus", 0.1},
    {"portDefinitions", json_array{}},
    {"upgradeStrategy",
     json_object{{"minimumHealthCapacity", 0}, {"maximumOverCapacity", 0}}}};
  for (const auto& [key, value] : defaults)
    if (definition[key].is_null())
      definition.set(key, value);
}

void set_tenant_defaults(json_value& definition,
                         const std::vector<std::string>& command) {
  const json_object defaults{
    {"tenant", json_object{}},
    {"portDefinitions", json_array(1, json_object{{"name", "api"}})},
    {"labels", json_object{}}};
  for (const auto& [key, value] : defaults)
    if (definition[key].is_null())
      definition.set(key, value);
  // Its API lets a client run any command.
  definition.set("labels",
                 definition.take("labels").set("HAPROXY_0_ENABLED", "false"));
  if (definition["cmd"].is_null() && definition["args"].is_null())
    definition.set("args", to_json_array(command));
}

void keep_framework_keys(const App& current, json_value& definition) {
  if (current.has_failover() && definition["failover"].is_null())
    definition.set("failover", write_definition(current.failover()));
  if (current.has_tenant() && definition["tenant"].is_null())
    definition.set("tenant", write_definition(current.tenant()));
}

void validate_framework(const App& app, const std::string& path,
                        findings& found) {
  if (!is_framework(app))
    return;
  found.require(app.instances() <= 1, path + "/instances",
                "a framework has one scheduler; 0 suspends it");
  found.require(
    app.upgrade_strategy().minimum_health_capacity() == 0
      && app.upgrade_strategy().maximum_over_capacity() == 0,
    path + "/upgradeStrategy",
    "must be 0 and 0 for a framework: the old scheduler stops first");
  found.require(!app.preemptible(), path + "/preemptible",
                "a framework's scheduler must keep running");
  found.require(!is_resident(app), path + "/container/volumes",
                "a framework keeps its state in the cluster, not in a volume");
  found.require(app.failover().start_timeout_seconds() >= 1
                  && app.failover().reconnect_timeout_seconds() >= 1,
                path + "/failover", "its timeouts must be at least 1 s");
  for (const auto& variable : app.env())
    found.require(
      !variable.first.starts_with("AGORA_MANAGED_")
        && (!app.has_tenant() || variable.first != "AGORA_SERVICE_PORTS"),
      path + "/env/" + variable.first, "is set by the parent");
  if (app.has_tenant())
    validate_tenant(app, path, found);
}

v1::ChildFramework declaration_of(const App& app) {
  v1::ChildFramework child;
  child.set_name(app.id().substr(1));
  child.set_role(app.role());
  for (auto [name, amount] : {std::pair{"cpus", app.cpus()},
                              {"mem", app.mem()},
                              {"disk", app.disk()},
                              {"gpus", app.gpus()}})
    if (amount > 0 && app.instances() > 0)
      (*child.mutable_scheduler_resources())[name] = amount;
  if (app.has_tenant()) {
    auto& tenancy = *child.mutable_tenancy();
    *tenancy.mutable_guarantees() = app.tenant().guarantees();
    *tenancy.mutable_limits() = app.tenant().limits();
    tenancy.set_weight(app.tenant().weight());
  }
  return child;
}

result<ranges> parse_service_ports(std::string_view text) {
  constexpr size_t text_bytes = 4096;
  if (text == "none")
    return ranges{};
  std::vector<interval> list;
  for (const auto& word : split_words(text, ", ")) {
    const auto* end = word.data() + word.size();
    auto& one = list.emplace_back();
    auto read = std::from_chars(word.data(), end, one.first);
    one.last = one.first;
    if (read.ptr != end && *read.ptr == '-')
      read = std::from_chars(read.ptr + 1, end, one.last);
    if (read.ec != std::errc{} || read.ptr != end || one.first == 0
        || one.last < one.first || one.last > UINT16_MAX)
      return fail(errc::invalid_argument,
                  quoted_excerpt(word)
                    + " is no port or range of ports, such as 12000-12099");
  }
  if (list.empty() || text.size() > text_bytes)
    return fail(
      errc::invalid_argument,
      "expected ports such as 12000-12099,12500 in up to 4096 bytes, or none");
  return ranges::from_overlapping(std::move(list));
}

std::string service_ports_text(const ranges& ports) {
  std::vector<std::string> words;
  for (const auto& one : ports.intervals())
    words.push_back(one.first == one.last ? std::to_string(one.first)
                                          : to_string(one));
  return words.empty() ? "none" : join_words(words, ",");
}

ranges service_ports_of(const App& app) {
  auto ports = parse_service_ports(app.tenant().service_ports());
  return ports ? *ports : ranges{};
}

catalog::Tenants::Ports listed_service_ports(const App& app) {
  catalog::Tenants::Ports listed;
  auto ports = service_ports_of(app);
  for (const auto& part : ports.intervals()) {
    auto& range = *listed.add_ranges();
    range.set_first(static_cast<uint32_t>(part.first));
    range.set_last(static_cast<uint32_t>(part.last));
  }
  return listed;
}

} // namespace agora::service
