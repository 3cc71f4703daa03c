// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/state/framework_reports.hpp"

#include "runtime/contract/loading_schedulers.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/validation/claimed_networks.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/network_options.hpp"
#include "storage/cluster/access/task_policies.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>

namespace agora {

namespace {

/// This is many times cheaper than parsing the task.
bool task_has_field(const std::string& task_info, int number) {
  using wire = google::protobuf::internal::WireFormatLite;
  google::protobuf::io::ArrayInputStream bytes{
    task_info.data(), static_cast<int>(task_info.size())};
  google::protobuf::io::CodedInputStream in{&bytes};
  for (auto tag = in.ReadTag(); tag != 0 && wire::SkipField(&in, tag);
       tag = in.ReadTag())
    if (wire::GetTagFieldNumber(tag) == number)
      return true;
  return false;
}

bool has_discovery(const std::string& task_info) {
  return task_has_field(task_info, v1::TaskInfo::kDiscoveryFieldNumber);
}

bool may_have_container(const task_record& task) {
  return !task.executor.text().empty()
         || task_has_field(task.task_info, v1::TaskInfo::kContainerFieldNumber);
}

v1::FrameworkStatus::State reported_state(const framework_record& framework) {
  if (framework.has_ended())
    return v1::FrameworkStatus::ENDED;
  if (framework.connected())
    return has_label(framework.info, loading_label)
             ? v1::FrameworkStatus::STARTING
             : v1::FrameworkStatus::CONNECTED;
  return framework.incarnation == 0 ? v1::FrameworkStatus::STARTING
                                    : v1::FrameworkStatus::DISCONNECTED;
}

template <class Message>
void add_port_ranges(const ranges& ports, Message& into) {
  for (const auto& part : ports.intervals()) {
    if (part.first > UINT16_MAX)
      break;
    auto& range = *into.add_ports();
    range.set_first(static_cast<uint32_t>(part.first));
    range.set_last(
      static_cast<uint32_t>(std::min<uint64_t>(part.last, UINT16_MAX)));
  }
}

/// A group's task that was adopted after a restore has no executor on record.
bool has_launch_on_record(const task_record& task) {
  return task.group || task.executor.text().empty()
         || task_has_field(task.task_info, v1::TaskInfo::kExecutorFieldNumber);
}

/// Its own and its executor's.
ranges host_ports_of(const task_record& task) {
  auto executor
    = task.agent->executors.find({task.framework->id, task.executor_name()});
  return executor != task.agent->executors.end()
           ? task.amount.ports().united(executor->second.amount.ports())
           : task.amount.ports();
}

bool announces_host_port(const task_record& task,
                         const v1::DiscoveryInfo& discovery) {
  auto ports = host_ports_of(task);
  return std::ranges::any_of(discovery.ports().ports(), [&](const auto& port) {
    return ports.contains(port.number());
  });
}

} // namespace

std::vector<std::string> named_addresses(const task_record& task,
                                         std::string_view only) {
  if (!may_have_container(task))
    return {};
  auto latest = task.latest_status();
  v1::TaskInfo info;
  if (!has_named_address(latest) || !info.ParseFromString(task.task_info)
      || (task.group
          && !info.mutable_executor()->ParseFromString(task.group->executor)))
    return {};
  const auto& asked
    = info.has_executor() ? info.executor().container() : info.container();
  if (has_launch_on_record(task) ? network_names(asked).empty()
                                 : has_claimed_networks(latest))
    return {};
  std::vector<std::string> addresses;
  for (const auto& network : latest.container_status().network_infos())
    for (const auto& one : network.ip_addresses())
      if (only.empty() || network.name() == only)
        addresses.push_back(one.ip_address());
  return addresses;
}

void screen_networks(const task_record& task, v1::TaskStatus& update) {
  if (has_named_address(update) && has_launch_on_record(task))
    unmark_claimed_networks(update);
}

v1::NetworkGrants describe_network_grants(const cluster_state& state,
                                          const std::string& role) {
  v1::NetworkGrants made;
  auto add = [&](const session::TaskPolicy& policy) {
    auto& grant = *made.add_items();
    grant.set_role(policy.role());
    *grant.mutable_networks() = policy.networks();
    if (policy.networks().empty() && state.network().settings())
      grant.add_networks(network::cluster_network_name);
  };
  if (auto own = effective_policy(state, role);
      !own.networks().empty() || !tenant_of(state, role).empty())
    add(own);
  auto below = std::string{access_keys::policies} + role + "/";
  for (const auto& entry : state.access().range(below))
    if (!entry.second.policy().networks().empty())
      add(entry.second.policy());
  return made;
}

bool has_own_catalog(const framework_record& framework) {
  return std::ranges::count(framework.info.labels().labels(), own_catalog_label,
                            &v1::Label::key)
         > 0;
}

v1::FrameworkCounts counts_of(const master_context& context,
                              const framework_record& framework) {
  auto seen = context.frameworks.tally_of(framework.id);
  v1::FrameworkCounts counts;
  counts.set_tasks(framework.counts.live());
  counts.set_offers(context.offers.count(framework.id));
  counts.set_restarts(restarts_of(framework));
  counts.set_offers_declined(seen.offers_declined);
  counts.set_task_failures(seen.task_failures);
  return counts;
}

v1::FrameworkStatus describe_framework(const master_context& context,
                                       const framework_record& framework) {
  // A watcher keeps these of every framework.
  constexpr size_t text_bytes = 1024;
  v1::FrameworkStatus made;
  made.mutable_framework_id()->set_value(framework.id.text());
  made.set_name(framework.info.name().substr(0, text_bytes));
  made.set_state(reported_state(framework));
  made.set_webui_url(framework.info.webui_url().substr(0, text_bytes));
  if (framework.lineage)
    *made.mutable_lineage() = *framework.lineage;
  made.set_role(framework.lineage ? framework.lineage->declaration().role()
                                  : scope_of(framework.info));
  made.set_has_own_catalog(has_own_catalog(framework));
  *made.mutable_counts() = counts_of(context, framework);
  return made;
}

std::optional<v1::DiscoveredTask>
describe_discovered(const master_context& context, const task_record& task) {
  constexpr size_t discovery_bytes = size_t{16} << 10;
  v1::TaskInfo info;
  if (!has_discovery(task.task_info) || !info.ParseFromString(task.task_info)
      || info.discovery().ByteSizeLong() + info.name().size() > discovery_bytes)
    return std::nullopt;
  v1::DiscoveredTask made;
  made.mutable_framework_id()->set_value(task.framework->id.text());
  made.mutable_task_id()->set_value(*task.id);
  made.set_ended(task.terminal());
  if (task.terminal())
    return made;
  made.set_state(task.state);
  made.set_kill_requested(task.kill_requested);
  if (info.has_health_check())
    made.set_healthy(task.latest_status().healthy());
  made.set_hostname(task.agent->hostname);
  made.set_agent_port(context.agents.of(task.agent->id).http_port);
  if (auto addresses = named_addresses(task);
      !addresses.empty() && !announces_host_port(task, info.discovery()))
    made.set_address(addresses.front());
  made.mutable_discovery()->Swap(info.mutable_discovery());
  if (made.discovery().name().empty())
    made.mutable_discovery()->set_name(info.name());
  made.set_launched_ns(task.launched_ns);
  return made;
}

std::optional<v1::Placements::Task>
describe_placement(const task_record& task) {
  const auto& owner = *task.framework;
  auto ports = host_ports_of(task);
  auto addresses = named_addresses(task);
  // A tenant that a restore has recovered has no label until it subscribes.
  auto has_catalog
    = has_own_catalog(owner)
      || (owner.lineage && owner.lineage->declaration().has_tenancy());
  // An ended task may have lost its executor's ports, or its addresses.
  auto may_have_ports
    = !ports.empty() || (task.terminal() && may_have_container(task));
  if (!may_have_ports && addresses.empty() && !has_catalog
      && !has_discovery(task.task_info))
    return std::nullopt;
  v1::Placements::Task made;
  made.set_framework_id(owner.id.text());
  made.set_task_id(*task.id);
  if (task.terminal())
    return made;
  made.set_hostname(task.agent->hostname);
  add_port_ranges(ports, made);
  made.mutable_addresses()->Assign(addresses.begin(), addresses.end());
  made.set_is_unreachable(task.state == v1::TASK_UNREACHABLE);
  return made;
}

v1::Placements::Agent describe_placement(const master_context& context,
                                         const agent_id& id) {
  v1::Placements::Agent made;
  made.set_agent_id(id.text());
  const auto* agent = context.state.find_agent(id);
  if (agent == nullptr || agent->state == cluster::AGENT_GONE)
    return made;
  made.set_hostname(agent->hostname);
  add_port_ranges(agent->total.ports(), made);
  made.set_http_port(agent->attached() ? context.agents.of(id).http_port : 0);
  return made;
}

} // namespace agora
