// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/tenants/discovered_services.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/messaging/address.hpp"

#include <algorithm>
#include <map>

namespace agora::service {

namespace {

/// `name` in lower case, with '-' for what an id cannot have.
std::string id_segment(std::string_view name) {
  constexpr size_t segment_bytes = 63;
  auto text = ascii_lower(name.substr(0, segment_bytes));
  if (text.find('/') == std::string::npos && resolve_id(text) == "/" + text
      && !text.empty())
    return text;
  std::ranges::replace_if(
    text,
    [](char c) {
      return !is_token({&c, 1}, "", 1);
    },
    ' ');
  text = join_words(split_words(text), "-");
  return text.empty() ? "unnamed" : text;
}

std::string id_of_path(const std::string& path) {
  std::string id;
  for (const auto& segment : split_words(path, "/"))
    id += "/" + id_segment(segment);
  return id;
}

catalog::Instance::State instance_state(const v1::DiscoveredTask& task) {
  if (task.kill_requested() || task.state() == v1::TASK_KILLING)
    return catalog::Instance::STOPPING;
  if (task.state() == v1::TASK_UNREACHABLE)
    return catalog::Instance::UNREACHABLE;
  if (task.state() != v1::TASK_RUNNING)
    return catalog::Instance::STARTING;
  return task.has_healthy() && !task.healthy() ? catalog::Instance::UNHEALTHY
                                               : catalog::Instance::READY;
}

/// Service ports and deployment groups could be those of a tenant, so these
/// tasks are routed by host name and path only.
void add_routing_labels(const v1::DiscoveryInfo& from,
                        catalog::Definition& into) {
  std::map<std::string, std::string> ordered;
  for (const auto& label : from.labels().labels())
    if (const auto& key = label.key();
        key.starts_with("HAPROXY_") && !key.ends_with("_PORT")
        && !key.ends_with("_LOOPBACK")
        && !key.starts_with("HAPROXY_DEPLOYMENT_"))
      ordered[key] = label.value();
  for (const auto& [key, value] : ordered) {
    auto& label = *into.add_labels();
    label.set_key(key);
    label.set_value(value);
  }
}

/// By name, or else by its place.
uint32_t port_like(const v1::Port& model, int index, const v1::Ports& among) {
  if (model.name().empty())
    return index < among.ports_size() ? among.ports(index).number() : 0;
  auto same = std::ranges::find(among.ports(), model.name(), &v1::Port::name);
  return same != among.ports().end() ? same->number() : 0;
}

} // namespace

std::optional<node_address> address_in(std::string_view url) {
  auto origin = origin_of_url(std::string{url});
  if (origin.has_user)
    return std::nullopt;
  auto address = parse_address(origin.authority);
  if (!address)
    address = parse_address(origin.authority
                            + (origin.scheme == "https" ? ":443" : ":80"));
  return address ? std::optional{*address} : std::nullopt;
}

std::string api_service_id(const v1::FrameworkStatus& framework) {
  if ((framework.has_lineage() && framework.has_own_catalog())
      || !address_in(framework.webui_url()))
    return {};
  return std::string{api_services_group}
         + (framework.has_lineage()
              ? id_of_path(framework.lineage().path()).substr(1)
              : id_segment(framework.name()));
}

void add_api(const v1::FrameworkStatus& framework, catalog::Service& into) {
  auto address = address_in(framework.webui_url()).value_or(node_address{});
  if (auto& definition = *into.mutable_definition();
      definition.ports().empty()) {
    definition.set_owner(framework.framework_id().value());
    definition.add_ports()->set_name("api");
    definition.mutable_ports(0)->set_protocol("tcp");
  }
  auto& added = *into.add_instances();
  added.set_id(framework.framework_id().value());
  added.set_state(framework.state() == v1::FrameworkStatus::CONNECTED
                    ? catalog::Instance::READY
                    : catalog::Instance::UNREACHABLE);
  added.set_host(address.host);
  added.add_ports(address.port);
}

std::string task_service_id(const std::string& framework,
                            const v1::DiscoveredTask& task) {
  return "/tasks" + id_of_path(framework) + "/"
         + id_segment(task.discovery().name());
}

catalog::Service
task_service(const std::vector<const v1::DiscoveredTask*>& tasks) {
  const auto& oldest
    = **std::ranges::min_element(tasks, {}, &v1::DiscoveredTask::launched_ns);
  const auto& ports = oldest.discovery().ports().ports();
  catalog::Service made;
  auto& definition = *made.mutable_definition();
  definition.set_owner(oldest.framework_id().value());
  definition.set_claimed_at(oldest.launched_ns() / 1'000'000);
  if (oldest.discovery().visibility() != v1::DiscoveryInfo::FRAMEWORK)
    add_routing_labels(oldest.discovery(), definition);
  for (const auto& port : ports) {
    auto& added = *definition.add_ports();
    added.set_name(port.name());
    added.set_protocol(port.protocol() == "udp" ? "udp" : "tcp");
  }
  for (const auto* task : tasks) {
    // Another framework of the same name must not get this one's traffic.
    if (!definition.labels().empty()
        && task->framework_id().value() != definition.owner())
      continue;
    auto& added = *made.add_instances();
    added.set_id(task->framework_id().value() + "/" + task->task_id().value());
    added.set_state(instance_state(*task));
    if (added.state() == catalog::Instance::UNREACHABLE)
      added.set_was_ready(!task->has_healthy() || task->healthy());
    added.set_host(task->hostname());
    added.set_agent_port(task->agent_port());
    for (int i = 0; i < ports.size(); ++i)
      added.add_ports(port_like(ports[i], i, task->discovery().ports()));
    if (task->has_address()) {
      added.set_task_address(task->address());
      added.mutable_task_ports()->Swap(added.mutable_ports());
    }
  }
  return made;
}

} // namespace agora::service
