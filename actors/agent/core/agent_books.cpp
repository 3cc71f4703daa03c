// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/core/agent_books.hpp"

#include "actors/agent/core/executor_contract.hpp"
#include "actors/agent/core/gpu_assignment.hpp"
#include "actors/agent/core/task_checks.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/check.hpp"
#include "runtime/contract/stored_wording.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/validation/claimed_networks.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/network_options.hpp"

#include <algorithm>
#include <cctype>
#include <utility>

namespace agora {

namespace {

/// Only the first TASK_RUNNING has a container's own address, and tools read
/// the newest status.
void name_container(const held_task& task, v1::TaskStatus& news) {
  constexpr size_t inherited_bytes = 4'096;
  const auto& last = task.latest.container_status();
  if (!news.has_container_status() && !last.network_infos().empty()
      && last.ByteSizeLong() <= inherited_bytes)
    *news.mutable_container_status() = last;
  if (!task.container.empty())
    news.mutable_container_status()->mutable_container_id()->set_value(
      task.container.text());
}

/// Such a task cannot be reached at its agent's address.
bool has_named_network(const held_task& task, const held_executor* executor) {
  auto is_shared
    = executor != nullptr && executor->kind != executor_kind::command;
  return !network_names(is_shared ? executor->info.container()
                                  : task.info.container())
            .empty();
}

/// Discovery trusts the addresses of the named networks that a launch asked
/// for. Other executors may report networks that they manage.
void set_executors_networks(const held_task& task,
                            const held_executor& executor,
                            v1::TaskStatus& news) {
  auto is_named = has_named_network(task, &executor);
  if (!executor.networks.empty()
      && (is_named || news.container_status().network_infos().empty()))
    news.mutable_container_status()->mutable_network_infos()->Assign(
      executor.networks.begin(), executor.networks.end());
  else if (is_named)
    news.clear_container_status(); // Not re-attached yet: it is inherited.
}

/// Mesos names the container and its address in every status, and gives no
/// reason for a command's exit status.
void use_mesos_form(const held_task& task, const std::string& ip,
                    v1::TaskStatus& news) {
  name_container(task, news);
  if (!ip.empty() && news.container_status().network_infos().empty())
    news.mutable_container_status()
      ->add_network_infos()
      ->add_ip_addresses()
      ->set_ip_address(ip);
  auto tells_exit = news.state() == v1::TASK_FINISHED;
  if (!tells_exit && !news.message().empty()) {
    auto cause = stored_wording::cause_of(news);
    tells_exit = cause.step() == v1::TaskCause::COMMAND
                 && (cause.has_exit_code() || cause.has_signal());
  }
  // Mesos' clients may refuse a field that they do not know.
  news.clear_cause();
  if (task.info.has_executor() || !tells_exit || news.message().empty())
    return;
  auto& initial = news.mutable_message()->front();
  initial
    = static_cast<char>(std::toupper(static_cast<unsigned char>(initial)));
  if (news.reason() == v1::TaskStatus::REASON_COMMAND_EXECUTOR_FAILED)
    news.clear_reason();
}

/// Takes the share of an ended task from a custom executor under a quota, its
/// ports from a confined one, and its GPUs from any.
void shrink_executor(const agent_books& books, const held_task& task,
                     agent_effects& out) {
  const auto* executor = books.executors.find(task.executor);
  if (executor != nullptr && executor->asked && !executor->built_in()
      && (!task.gpus.empty() || executor->confinement.caps_memory()
          || executor->confinement.has_tenant()
          || executor->confinement.has_disk_role()))
    out.now.emplace_back(container_resize{
      executor->container, executor_process(books, *executor).config});
}

ranges ports_of_task(const v1::TaskInfo& task) {
  if (std::ranges::count(task.resources(), v1::Value::RANGES,
                         &v1::Resource::type)
      == 0)
    return {};
  auto amount = resources_from_wire(task.resources());
  return amount ? amount->ports() : ranges{};
}

} // namespace

agent_books::agent_books(agent_options with, std::string random)
  : options(std::move(with)),
    keys(options.key_prefix),
    sandboxes(sandbox_root(options.work_dir)),
    random_(std::move(random)) {
  AGORA_CHECK(random_.size() == 16);
}

container_id agent_books::next_container() {
  // Unique on this machine by the agent's uid, for good by its incarnation.
  return container_id{identity.uid() + "."
                      + std::to_string(identity.incarnation()) + "."
                      + std::to_string(++containers_)};
}

void agent_books::group_seen(uint64_t number) {
  groups_ = std::max(groups_, number);
}

std::string agent_books::next_uuid() {
  auto uuid = random_;
  auto number = ++uuids_;
  for (size_t at = 8; at < 16; ++at) {
    uuid[at] = static_cast<char>(uuid[at] ^ static_cast<char>(number & 0xff));
    number >>= 8;
  }
  return uuid;
}

v1::TaskStatus agent_books::make_status(const held_task& task,
                                        v1::TaskState state,
                                        v1::TaskStatus::Reason reason,
                                        std::string text, moment now) {
  v1::TaskStatus news;
  news.set_state(state);
  news.set_source(v1::TaskStatus::SOURCE_AGENT);
  news.set_reason(reason);
  news.set_message(std::move(text));
  complete(task, news, now);
  return news;
}

void agent_books::complete(const held_task& task, v1::TaskStatus& news,
                           moment now) {
  *news.mutable_task_id() = task.info.task_id();
  news.mutable_agent_id()->set_value(identity.agent_id());
  // As in the field, a command's executor is named after its task.
  auto& executor = task.executor.executor;
  news.mutable_executor_id()->set_value(executor.empty() ? task.key.task.text()
                                                         : executor.text());
  if (!news.has_source())
    news.set_source(v1::TaskStatus::SOURCE_EXECUTOR);
  if (!news.has_timestamp())
    news.set_timestamp(
      std::max(static_cast<double>(to_nanoseconds(now.wall)) / 1e9,
               task.latest.timestamp()));
  if (news.uuid().empty())
    news.set_uuid(next_uuid());
  const auto* runner = executors.find(task.executor);
  if (auto gpus = gpus_of(task, runner); !gpus.empty())
    set_gpu_label(gpus, *news.mutable_labels());
  if (runner != nullptr && !runner->built_in())
    set_executors_networks(task, *runner, news);
  if (capable(task.key.framework,
              v1::FrameworkInfo::Capability::MESOS_COMPATIBLE))
    use_mesos_form(task, has_named_network(task, runner) ? "" : options.ip,
                   news);
  else if (news.state() == v1::TASK_RUNNING
           && !news.container_status().has_container_id())
    name_container(task, news);
  if (runner != nullptr && !runner->built_in() && !has_named_network(task, runner))
    mark_claimed_networks(news);
}

void agent_books::record(held_task& task, v1::TaskStatus&& news,
                         agent_effects& out) {
  AGORA_CHECK(task.phase != task_phase::storing && !task.ended());
  follow_checks(*this, task, news, out);
  if (shutdown && news.state() == v1::TASK_KILLED && !news.has_reason()) {
    news.set_reason(v1::TaskStatus::REASON_AGENT_DRAINING);
    news.set_message(host_shutdown::reason
                     + (news.message().empty() ? "" : ": " + news.message()));
  }
  task.latest = std::move(news);
  if (task.ended()) {
    ++counters.ended_tasks[task.latest.state()];
    if (task.latest.reason() == v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED)
      ++counters.launch_errors;
    freed_ports.add(ports_of_task(task.info));
    ports.end(task);
    shrink_executor(*this, task, out);
  }
  out.now.push_back(record_status{task.key.framework, task.latest});
}

void agent_books::place(held_task& task) {
  task.container = next_container();
  task.sandbox = sandbox_path(*this, task.key.framework, task.key.task.text(),
                              task.container);
}

void agent_books::place(held_executor& executor) {
  executor.container = next_container();
  executor.sandbox
    = sandbox_path(*this, executor.key.framework, executor.key.executor.text(),
                   executor.container);
}

bool agent_books::capable(const framework_id& framework,
                          v1::FrameworkInfo::Capability::Type what) const {
  auto found = frameworks.find(framework);
  return found != frameworks.end() && is_capable(found->second, what);
}

void agent_books::drop_if_unused(const framework_id& framework,
                                 agent_effects& out) {
  if (!frameworks.contains(framework) || tasks.has_framework(framework)
      || !executors.of_framework(framework).empty())
    return;
  history.retire(framework, std::move(frameworks.at(framework)));
  frameworks.erase(framework);
  out.batch.erase(keys.framework(framework));
  out.now.push_back(drop_framework{framework});
}

void agent_books::store_identity(agent_effects& out) const {
  out.batch.put(keys.identity(), identity.SerializeAsString());
}

void agent_books::store(const held_executor& executor,
                        agent_effects& out) const {
  out.batch.put(keys.executor(executor.key),
                executor.to_checkpoint().SerializeAsString());
}

void agent_books::store_change(const held_task& task,
                               agent_effects& out) const {
  out.batch.put(keys.task_change(task.key),
                task.to_change().SerializeAsString());
}

std::string sandbox_path(const agent_books& books,
                         const framework_id& framework,
                         const std::string& task_or_executor,
                         const container_id& container) {
  auto path = books.sandboxes;
  for (const auto* id : {&books.identity.agent_id(), &framework.text(),
                         &task_or_executor, &container.text()}) {
    path += '/';
    path += path_element(*id);
  }
  return path;
}

} // namespace agora
