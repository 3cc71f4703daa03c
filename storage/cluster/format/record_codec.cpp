// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/format/record_codec.hpp"

#include "runtime/base/utf8.hpp"
#include "storage/cluster/format/state_keys.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "storage/cluster/cluster_limits.hpp"
#include "storage/cluster/record_links.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <utility>

namespace agora {

std::string stable_bytes(const google::protobuf::MessageLite& what) {
  std::string bytes(what.ByteSizeLong(), 0);
  google::protobuf::io::ArrayOutputStream stream{
    bytes.data(), static_cast<int>(bytes.size())};
  google::protobuf::io::CodedOutputStream coded{&stream};
  coded.SetSerializationDeterministic(true);
  what.SerializeWithCachedSizes(&coded);
  coded.Trim();
  return bytes;
}

cluster::AgentRecord to_stored(const agent_record& agent) {
  cluster::AgentRecord to;
  to.set_agent_id(agent.id.text());
  to.set_uid(agent.uid);
  to.set_incarnation(agent.incarnation);
  *to.mutable_info() = agent.info();
  to.set_state(agent.state);
  to.set_state_since_ns(agent.state_since_ns);
  to.set_registered_ns(agent.registered_ns);
  to.set_software(agent.software);
  if (!agent.node.empty())
    to.set_node(agent.node);
  to.set_boot_id(agent.boot_id);
  if (agent.total.has_reservations())
    *to.mutable_converted() = resources_to_wire(converted_part(agent.total));
  to.mutable_destroyed()->Assign(agent.destroyed.begin(),
                                 agent.destroyed.end());
  to.mutable_retained()->Assign(agent.retained.begin(), agent.retained.end());
  to.mutable_backups()->Assign(agent.backups.begin(), agent.backups.end());
  to.mutable_data()->Assign(agent.data.begin(), agent.data.end());
  if (agent.maintenance)
    *to.mutable_maintenance() = *agent.maintenance;
  return to;
}

cluster::FrameworkRecord to_stored(const framework_record& framework) {
  cluster::FrameworkRecord to;
  to.set_framework_id(framework.id.text());
  *to.mutable_info() = framework.info;
  to.set_incarnation(framework.incarnation);
  to.set_state(framework.state);
  to.set_state_since_ns(framework.state_since_ns);
  to.set_subscribed_ns(framework.subscribed_ns);
  if (!framework.key.empty())
    to.set_key(framework.key);
  if (framework.lineage)
    *to.mutable_lineage() = *framework.lineage;
  if (framework.schedulers != 0)
    to.set_schedulers(framework.schedulers);
  if (!framework.recovered_from.empty())
    set_wire(to.mutable_recovered_from(), framework.recovered_from);
  if (framework.has_ended() || framework.is_ending())
    to.set_end_reason(framework.end_reason);
  if (framework.has_ended())
    to.set_end_number(framework.end_number);
  return to;
}

cluster::TaskRecord to_stored(const task_record& task) {
  cluster::TaskRecord to;
  to.set_framework_id(task.framework->id.text());
  to.set_task_id(*task.id);
  to.set_agent_id(task.agent->id.text());
  if (!task.executor.empty())
    to.set_executor_id(task.executor.text());
  to.set_name(task.name.text());
  to.set_task_info(task.task_info);
  *to.mutable_resources() = resources_to_wire(task.amount);
  to.set_launched_ns(task.launched_ns);
  if (!task.launch.empty())
    set_wire(to.mutable_launch_id(), task.launch);
  if (task.group)
    to.set_group_number(task.group->number);
  to.set_role(task.role.text());
  write_terms(task, to);
  return to;
}

cluster::TaskStateRecord state_to_stored(const task_record& task) {
  cluster::TaskStateRecord to;
  to.set_state(task.state);
  if (!task.status.empty())
    to.set_status(task.status);
  if (task.confirmed)
    to.set_confirmed(true);
  if (task.kill_requested)
    to.set_kill_requested(true);
  if (auto orphan = task.framework->orphans.find(*task.id);
      orphan != task.framework->orphans.end())
    to.set_orphan(orphan->second);
  if (task.kill_policy)
    *to.mutable_kill_policy() = *task.kill_policy;
  if (task.kill_cause)
    *to.mutable_kill_cause() = *task.kill_cause;
  if (task.ended_ns != 0)
    to.set_ended_ns(task.ended_ns);
  return to;
}

namespace {

/// What every status of an ended task keeps of its text.
constexpr size_t kept_message_bytes = 1'024;

/// Leaves out of an ended task what may be large, until it fits.
void shrink(cluster::TaskRecord& task, size_t bytes_limit) {
  if (task.ByteSizeLong() <= bytes_limit)
    return;
  task.clear_task_info();
  if (task.ByteSizeLong() <= bytes_limit)
    return;
  task.clear_resources();
  task.set_name(std::string{cut_text(task.name(), object_id_bytes)});
  v1::TaskStatus whole;
  v1::TaskStatus kept;
  if (whole.ParseFromString(task.status())) {
    kept.set_state(whole.state());
    if (whole.has_source())
      kept.set_source(whole.source());
    if (whole.has_reason())
      kept.set_reason(whole.reason());
    if (whole.has_timestamp())
      kept.set_timestamp(whole.timestamp());
    if (whole.uuid().size() <= object_id_bytes)
      kept.set_uuid(whole.uuid());
    kept.set_message(
      std::string{cut_text(whole.message(), kept_message_bytes)});
  }
  task.set_status(stable_bytes(kept));
}

} // namespace

cluster::TaskRecord ended_to_stored(const task_record& task,
                                    uint64_t end_number, size_t bytes_limit) {
  auto to = to_stored(task);
  to.set_state(task.state);
  to.set_status(task.status);
  to.set_confirmed(task.confirmed);
  to.set_kill_requested(task.kill_requested);
  if (task.kill_policy)
    *to.mutable_kill_policy() = *task.kill_policy;
  if (task.kill_cause)
    *to.mutable_kill_cause() = *task.kill_cause;
  to.set_ended_ns(task.ended_ns);
  to.set_acknowledged(true);
  to.set_end_number(end_number);
  shrink(to, bytes_limit);
  return to;
}

cluster::BrokenGangRecord to_stored(const framework_id& framework,
                                    const std::string& gang,
                                    const session::KillCause& cause) {
  cluster::BrokenGangRecord to;
  to.set_framework_id(framework.text());
  to.set_gang(gang);
  *to.mutable_cause() = cause;
  return to;
}

status load_broken_gang(std::map<framework_id, framework_record>& frameworks,
                        std::string_view key, std::string_view value) {
  cluster::BrokenGangRecord from;
  if (!from.ParseFromString(std::string{value}))
    return fail(errc::malformed_message, "it cannot be parsed");
  auto owner = frameworks.find(framework_id{from.framework_id()});
  if (owner == frameworks.end()
      || key != state_keys::of_gang(owner->first, from.gang()))
    return fail(
      errc::conflict,
      "its framework has no record, or its content is that of another key");
  owner->second.gangs[from.gang()].broken = from.cause();
  return {};
}

cluster::TaskGroupRecord to_stored(const framework_id& framework,
                                   const task_group& group) {
  cluster::TaskGroupRecord to;
  to.set_framework_id(framework.text());
  to.set_number(group.number);
  to.set_executor(group.executor);
  return to;
}

cluster::ExecutorRecord to_stored(const executor_record& executor) {
  cluster::ExecutorRecord to;
  to.set_framework_id(executor.framework->id.text());
  to.set_agent_id(executor.agent->id.text());
  to.set_executor_id(executor.id.text());
  *to.mutable_resources() = resources_to_wire(executor.amount);
  to.set_role(executor.role.text());
  if (!executor.description.empty())
    to.set_description(executor.description);
  if (!executor.shutdown.empty())
    set_wire(to.mutable_shutdown(), executor.shutdown);
  if (executor.shutdown_revokes_token)
    to.set_shutdown_revokes_token(true);
  return to;
}

cluster::FrameworkValueRecord to_stored(const framework_id& framework,
                                        const std::string& key,
                                        const framework_value& value) {
  cluster::FrameworkValueRecord to;
  to.set_framework_id(framework.text());
  to.set_key(key);
  to.set_value(value.value);
  to.set_version(value.version);
  return to;
}

cluster::OperationRecord to_stored(const framework_id& framework,
                                   const v1::OperationStatus& finished) {
  cluster::OperationRecord to;
  to.set_framework_id(framework.text());
  *to.mutable_status() = finished;
  return to;
}

cluster::RoleRecord to_stored(const std::string& role,
                              const role_config& config) {
  cluster::RoleRecord to;
  to.set_role(role);
  to.set_weight(static_cast<double>(config.weight_milli) / 1000);
  amounts_to_wire(config.guarantees, *to.mutable_guarantees());
  amounts_to_wire(config.limits, *to.mutable_limits());
  if (config.is_for_scheduler)
    to.set_is_for_scheduler(true);
  return to;
}

result<role_config> role_from_stored(const cluster::RoleRecord& from) {
  auto weight = weight_from_wire(from.weight());
  if (!weight)
    return std::move(weight.error());
  auto guarantees = quantities_from_wire(from.guarantees());
  if (!guarantees)
    return std::move(guarantees.error());
  auto limits = limits_from_wire(from.limits());
  if (!limits)
    return std::move(limits.error());
  return role_config{*weight, std::move(*guarantees), std::move(*limits),
                     from.is_for_scheduler()};
}

std::string compact_status(v1::TaskStatus what) {
  what.clear_task_id();
  what.clear_agent_id();
  return stable_bytes(what);
}

result<agent_record> agent_from_stored(cluster::AgentRecord from) {
  auto total = resources_from_wire(from.info().resources());
  if (!total)
    return std::move(total.error());
  if (from.agent_id().empty() || from.uid().empty())
    return fail(errc::invalid_argument, "agent_id or uid is empty");
  if (from.state() == cluster::AGENT_STATE_UNKNOWN)
    return fail(errc::invalid_argument, "state is missing or unknown");
  auto converted = resources_from_wire(from.converted());
  if (!converted)
    return std::move(converted.error());
  if (!total->contains(unconverted(*converted))
      || *converted != converted_part(*converted))
    return fail(errc::invalid_resources,
                "its reservations are not made of its resources");
  agent_record to;
  to.id = agent_id{from.agent_id()};
  to.uid = std::move(*from.mutable_uid());
  to.incarnation = from.incarnation();
  to.set_info(from.info());
  to.state = from.state();
  to.state_since_ns = from.state_since_ns();
  to.registered_ns = from.registered_ns();
  to.software = std::move(*from.mutable_software());
  to.node = from.node();
  to.boot_id = std::move(*from.mutable_boot_id());
  to.total = total_of(*total, *converted);
  to.destroyed.assign(from.destroyed().begin(), from.destroyed().end());
  to.retained.assign(from.retained().begin(), from.retained().end());
  to.backups.assign(from.backups().begin(), from.backups().end());
  to.data.assign(from.data().begin(), from.data().end());
  if (from.has_maintenance())
    to.maintenance = from.maintenance();
  return to;
}

result<framework_record> framework_from_stored(cluster::FrameworkRecord from) {
  if (from.framework_id().empty())
    return fail(errc::invalid_argument, "framework_id is empty");
  if (from.state() == cluster::FRAMEWORK_STATE_UNKNOWN)
    return fail(errc::invalid_argument, "state is missing or unknown");
  framework_record to;
  to.id = framework_id{from.framework_id()};
  to.info.Swap(from.mutable_info());
  to.incarnation = from.incarnation();
  to.state = from.state();
  to.state_since_ns = from.state_since_ns();
  to.subscribed_ns = from.subscribed_ns();
  to.end_reason = std::move(*from.mutable_end_reason());
  to.end_number = from.end_number();
  to.key = from.key();
  if (from.has_lineage())
    to.lineage = from.lineage();
  to.schedulers = from.schedulers();
  to.recovered_from = launch_id_of(from.recovered_from());
  to.partition_aware = is_partition_aware(to.info);
  return to;
}

result<task_record> task_from_stored(cluster::TaskRecord& from,
                                     string_pool& strings) {
  auto amount = resources_from_wire(from.resources());
  if (!amount)
    return std::move(amount.error());
  if (from.task_id().empty())
    return fail(errc::invalid_argument, "task_id is missing");
  task_record to;
  to.executor = strings.intern(from.executor_id());
  to.name = strings.intern(from.name());
  to.role = strings.intern(from.role());
  to.amount = std::move(*amount);
  to.launched_ns = from.launched_ns();
  to.launch = launch_id_of(from.launch_id());
  to.task_info = std::move(*from.mutable_task_info());
  read_terms(from, to);
  return to;
}

status state_from_stored(cluster::TaskStateRecord& from, task_record& to) {
  if (!from.has_state())
    return fail(errc::invalid_argument, "state is missing or unknown");
  to.state = from.state();
  to.confirmed = from.confirmed();
  to.kill_requested = from.kill_requested();
  if (from.orphan() != cluster::NO_ORPHAN)
    to.framework->orphans[*to.id] = from.orphan();
  to.ended_ns = from.ended_ns();
  to.status = std::move(*from.mutable_status());
  if (from.has_kill_policy())
    to.kill_policy = std::make_unique<v1::KillPolicy>(from.kill_policy());
  if (from.has_kill_cause())
    to.kill_cause = std::make_unique<session::KillCause>(from.kill_cause());
  return {};
}

} // namespace agora
