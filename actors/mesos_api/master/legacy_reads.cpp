// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/master_api.hpp"
#include "actors/mesos_api/master/operator_reads.hpp"
#include "actors/mesos_api/master/stored_task_writer.hpp"
#include "actors/mesos_api/protocol/legacy_json.hpp"
#include "actors/mesos_api/protocol/v1_views.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <set>

namespace agora::mesos {

namespace {

/// The members that an agent has in every list.
void add_slave(json_stream& out, const session::AgentSummary& summary) {
  auto agent = to_agent(summary);
  add_agent_info(out, agent.agent_info());
  out.key("pid").text(agent.pid()).key("version").text(agent.version());
  out.key("registered_time").number(to_seconds(summary.registered_ns()));
  if (agent.has_reregistered_time())
    out.key("reregistered_time").number(to_seconds(summary.state_since_ns()));
  out.key("active").boolean(agent.active());
  out.key("deactivated").boolean(agent.deactivated());
  add_total_resources(out, agent.total_resources());
  write_resources(out.key("used_resources"), summary.used());
  write_messages(out.key("used_resources_full"), agent.allocated_resources());
  write_resources(out.key("offered_resources"), summary.offered());
  write_messages(out.key("offered_resources_full"), agent.offered_resources());
  out.key("capabilities").array();
  for (const auto& capability : agent.capabilities())
    out.text(v1::AgentInfo::Capability::Type_Name(capability.type()));
  out.end();
  if (agent.has_drain_info())
    out.key("drain_info").message(agent.drain_info());
  if (summary.has_drain_started_ns())
    out.key("estimated_drain_start_time_seconds")
      .number(to_seconds(summary.drain_started_ns()));
}

void add_slaves(json_answer& out, const session::AgentList& agents) {
  out.key("slaves").array();
  for (const auto& agent : agents.agents())
    if (is_registered(agent) && out.flush()) {
      add_slave(out.object(), agent);
      out.end();
    }
  out.end().key("recovered_slaves").array();
  for (const auto& agent : agents.agents())
    if (agent.state() == "awaited" && out.flush()) {
      add_agent_info(out.object(), to_agent(agent).agent_info());
      out.end();
    }
  out.end();
}

/// The members that a framework has in every list, but for `used_resources`.
void add_framework(json_stream& out, const session::FrameworkSummary& summary) {
  auto framework = to_framework(summary);
  add_framework_info(out, summary.info());
  out.key("active").boolean(framework.active());
  out.key("connected").boolean(framework.connected());
  out.key("recovered").boolean(framework.recovered());
  out.key("registered_time").number(to_seconds(summary.subscribed_ns()));
  out.key("unregistered_time")
    .number(to_seconds(framework.unregistered_time().nanoseconds()));
  if (framework.has_reregistered_time())
    out.key("reregistered_time").number(to_seconds(summary.state_since_ns()));
  write_resources(out.key("offered_resources"), summary.offered());
}

void add_executor_description(json_stream& out, const v1::ExecutorInfo& info) {
  if (info.has_type())
    out.key("type").text(v1::ExecutorInfo::Type_Name(info.type()));
  if (info.has_labels())
    write_messages(out.key("labels"), info.labels().labels());
  out.key("command").object();
  if (info.has_command()) {
    out.key("shell").boolean(info.command().shell());
    out.key("value").text(info.command().value());
  }
  out.key("argv").texts(info.command().arguments());
  out.key("uris").array().end().end();
}

/// Writes frameworks with their tasks, offers and executors.
class framework_writer {
public:
  framework_writer(cluster_view& view, json_answer& out)
    : view_(view), out_(out) {
    // nop
  }

  /// @param only A framework's id; empty for all.
  status add_lists(const std::string& only) {
    if (auto bad = load())
      return bad;
    for (auto ended : {false, true}) {
      out_.key(ended ? "completed_frameworks" : "frameworks").array();
      for (const auto& summary : view_.frameworks.frameworks())
        if ((summary.state() == "ended") == ended
            && (only.empty() || only == summary.info().id().value()))
          if (auto bad = write(summary))
            return bad;
      out_.end();
    }
    out_.key("unregistered_frameworks").array().end();
    return {};
  }

private:
  status load() {
    auto executors = view_.tasks.executors();
    if (!executors)
      return std::move(executors.error());
    for (const auto& executor : executors->executors())
      executors_[executor.executor_info().framework_id().value()].push_back(
        executor);
    return view_.tasks.for_each_ended_task([this](v1::Task& task, int64_t) {
      ended_[task.framework_id().value()].push_back(task);
      return true;
    });
  }

  void write_tasks(const char* key, const std::vector<v1::Task>& tasks) {
    out_.key(key).array();
    for (const auto& task : tasks)
      if (out_.flush())
        write_task(out_, task);
    out_.end();
  }

  status write(const session::FrameworkSummary& summary) {
    const auto& id = summary.info().id().value();
    add_framework(out_.object(), summary);
    stored_task_writer task;
    std::vector<std::string> unreachable;
    auto write_live = [&](std::string_view record, std::string_view state) {
      if (auto bad = task.render(record, state))
        return bad;
      if (task.state() == v1::TASK_UNREACHABLE)
        unreachable.push_back(task.json());
      else
        out_.raw(task.json());
      return out_.flush() ? status{} : reader_left();
    };
    out_.key("tasks").array();
    if (auto bad = view_.tasks.for_each_record(id, write_live))
      return bad;
    out_.end().key("unreachable_tasks").array();
    for (const auto& json : unreachable)
      if (out_.flush())
        out_.raw(json);
    out_.end();
    auto used = task.used();
    used.add(summary.used());
    write_tasks("completed_tasks", ended_[id]);
    write_resources(out_.key("used_resources"), used.to_wire());
    used.add(summary.offered());
    write_resources(out_.key("resources"), used.to_wire());
    add_offers(id);
    add_executors(id);
    out_.end();
    return {};
  }

  void add_offers(const std::string& framework) {
    out_.key("offers").array();
    for (const auto& offer : view_.offers[framework]) {
      out_.object().key("id").text(offer.id().value());
      out_.key("framework_id").text(framework);
      out_.key("slave_id").text(offer.agent_id().value());
      out_.key("allocation_info").message(offer.allocation_info());
      write_resources(out_.key("resources"), offer.resources());
      out_.end();
    }
    out_.end();
  }

  void add_executors(const std::string& framework) {
    out_.key("executors").array();
    for (const auto& executor : executors_[framework]) {
      const auto& info = executor.executor_info();
      out_.object().key("executor_id").text(info.executor_id().value());
      out_.key("name").text(info.name()).key("framework_id").text(framework);
      out_.key("slave_id").text(executor.agent_id().value());
      write_resources(out_.key("resources"), info.resources());
      add_allocation_role(out_, info.resources());
      add_executor_description(out_, info);
      out_.end();
    }
    out_.end();
  }

  cluster_view& view_;
  json_answer& out_;
  /// By framework.
  std::map<std::string, std::vector<v1::Task>> ended_;
  std::map<std::string,
           std::vector<v1::master::Response::GetExecutors::Executor>>
    executors_;
};

void add_leader(json_stream& out,
                const v1::master::Response::GetMaster& master) {
  const auto& info = master.master_info();
  auto add_identity = [&] {
    out.key("id").text(info.id()).key("pid").text(info.pid());
    out.key("hostname").text(info.hostname());
    if (info.has_domain())
      out.key("domain").message(info.domain());
  };
  add_identity();
  out.key("start_time").number(master.start_time());
  out.key("elected_time").number(master.elected_time());
  out.key("leader").text(info.pid());
  out.key("leader_info").object().key("port").integer(info.port());
  add_identity();
  out.end().key("capabilities").array();
  for (const auto& capability : info.capabilities())
    out.text(v1::MasterInfo::Capability::Type_Name(capability.type()));
  out.end();
}

status add_state(const master_api& api, master_reader& reader,
                 const exchange& asked, json_answer& out) {
  auto master = api.describe(reader);
  auto view = master ? reader.view() : master.error();
  if (!view)
    return std::move(view.error());
  api.add_version(out);
  api.add_flags(out, asked);
  add_leader(out, *master);
  std::map<std::string, double> agents;
  for (const auto& agent : view->agents.agents())
    ++agents[agent.state() == "attached" && agent.has_maintenance()
               ? "detached"
               : agent.state()];
  out.key("activated_slaves").number(agents["attached"]);
  out.key("deactivated_slaves").number(agents["detached"]);
  out.key("unreachable_slaves").number(agents["unreachable"]);
  add_slaves(out, view->agents);
  out.key("orphan_tasks").array().end();
  return framework_writer{*view, out}.add_lists({});
}

status add_frameworks(const master_api& /*api*/, master_reader& reader,
                      const exchange& asked, json_answer& out) {
  auto view = reader.view(false);
  return view
           ? framework_writer{*view, out}.add_lists(asked.query("framework_id"))
           : view.error();
}

status add_agents(const master_api& /*api*/, master_reader& reader,
                  const exchange& asked, json_answer& out) {
  auto agents = reader.agents(asked.query("slave_id"));
  if (!agents)
    return std::move(agents.error());
  add_slaves(out, *agents);
  return {};
}

/// The tasks of a framework or an agent, and the agents or frameworks they
/// have.
struct task_tally {
  std::map<v1::TaskState, int64_t> states;
  std::set<std::string> others;

  void add_to(json_stream& out, const char* others_key) {
    for (int number = v1::TaskState_MIN; number <= v1::TaskState_MAX;
         ++number) {
      auto state = static_cast<v1::TaskState>(number);
      out.key(v1::TaskState_Name(state)).integer(states[state]);
    }
    out.key(others_key).texts(others);
  }
};

status add_summary(const master_api& api, master_reader& reader,
                   const exchange& /*asked*/, json_answer& out) {
  auto view = reader.view();
  if (!view)
    return std::move(view.error());
  std::map<std::string, task_tally> of_frameworks;
  std::map<std::string, task_tally> of_agents;
  auto count = [&](const v1::Task& task, int64_t) {
    auto& framework = of_frameworks[task.framework_id().value()];
    auto& agent = of_agents[task.agent_id().value()];
    ++framework.states[task.state()];
    ++agent.states[task.state()];
    framework.others.insert(task.agent_id().value());
    agent.others.insert(task.framework_id().value());
    return true;
  };
  if (auto bad = count_usage(*view, count))
    return bad;
  if (auto bad = view->tasks.for_each_ended_task(count))
    return bad;
  out.key("hostname").text(api.facts().address.host).key("slaves").array();
  for (const auto& agent : view->agents.agents())
    if (is_registered(agent) && out.flush()) {
      add_slave(out.object(), agent);
      of_agents[agent.info().id().value()].add_to(out, "framework_ids");
      out.end();
    }
  out.end().key("frameworks").array();
  for (const auto& framework : view->frameworks.frameworks())
    if (framework.state() != "ended" && out.flush()) {
      add_framework(out.object(), framework);
      write_resources(out.key("used_resources"), framework.used());
      of_frameworks[framework.info().id().value()].add_to(out, "slave_ids");
      out.end();
    }
  out.end();
  return {};
}

status add_tasks(const master_api& /*api*/, master_reader& reader,
                 const exchange& asked, json_answer& out) {
  auto limit = asked.number("limit", 100, -1);
  auto offset = asked.number("offset", 0);
  if (!limit || !offset)
    return limit ? offset.error() : limit.error();
  auto frozen = reader.freeze();
  if (!frozen)
    return std::move(frozen.error());
  auto framework = asked.query("framework_id");
  auto id = asked.query("task_id");
  auto sign = asked.query("order") == "asc" ? 1 : -1;
  // Mesos' CLI asks for all tasks with the limit -1.
  auto wanted = static_cast<uint64_t>(*limit < 0 ? INT64_MAX : *limit)
                + static_cast<uint64_t>(*offset);
  // Serialized, by their launch: there may be a million.
  std::multimap<int64_t, std::string> first;
  auto keep = [&](const v1::Task& task, int64_t launched_ns) {
    if ((id.empty() || id == task.task_id().value())
        && (framework.empty() || framework == task.framework_id().value()))
      first.emplace(sign * launched_ns, task.SerializeAsString());
    if (first.size() > wanted)
      first.erase(std::prev(first.end()));
    return true;
  };
  if (auto bad = frozen->for_each_task(framework, keep))
    return bad;
  if (auto bad = frozen->for_each_ended_task(keep))
    return bad;
  out.key("tasks").array();
  v1::Task task;
  for (const auto& [time, bytes] : first)
    if ((*offset)-- <= 0 && task.ParseFromString(bytes) && out.flush())
      write_task(out, task);
  out.end();
  return {};
}

/// By role, with the roles below it.
std::map<std::string, scalar_sums>
offered_by_role(const session::OfferList& offers) {
  std::map<std::string, scalar_sums> sums;
  for (const auto& one : offers.offers())
    for (std::string_view role = one.offer().allocation_info().role();
         !role.empty(); role = parent_role(role))
      sums[std::string{role}].add(one.offer().resources());
  return sums;
}

/// Never negative: an offer may be made between the reads of the two lists.
wire_resources without_offered(wire_resources held,
                               const wire_resources& offered) {
  for (auto& resource : held)
    for (const auto& part : offered)
      if (part.name() == resource.name())
        resource.mutable_scalar()->set_value(
          std::max(0.0, resource.scalar().value() - part.scalar().value()));
  return held;
}

status add_roles(const master_api& /*api*/, master_reader& reader,
                 const exchange& /*asked*/, json_answer& out) {
  auto roles = reader.roles();
  if (!roles)
    return std::move(roles.error());
  auto offers = reader.offers();
  if (!offers)
    return std::move(offers.error());
  auto sums = offered_by_role(*offers);
  out.key("roles").array();
  for (const auto& role : roles->roles()) {
    out.object()
      .key("name")
      .text(role.name())
      .key("weight")
      .number(role.weight());
    out.key("quota").object().key("role").text(role.name());
    out.key("guarantee").numbers(role.guarantees());
    out.key("limit").numbers(role.limits());
    out.key("consumed").numbers(role.consumed());
    out.end();
    write_resources(out.key("resources"), role.allocated());
    auto offered = sums[role.name()].to_wire();
    write_resources(out.key("allocated"),
                    without_offered(role.allocated(), offered));
    write_resources(out.key("offered"), offered);
    out.key("reserved").numbers(role.reserved());
    out.key("frameworks").texts(role.frameworks(), &v1::FrameworkID::value);
    out.end();
  }
  out.end();
  return {};
}

} // namespace

void add_legacy_reads(router& routes, const master_api& api) {
  auto add = [&](const char* path, decltype(&add_state) add_members) {
    routes.add(path, permission::view, lane::bulk,
               [&api, add_members](exchange& asked) -> answer {
                 master_reader reader{api.node(), asked.who()};
                 json_answer out{asked};
                 out.object();
                 if (auto bad = add_members(api, reader, asked, out))
                   return bad;
                 out.end();
                 return out.finish();
               });
  };
  add("state", add_state);
  add("state.json", add_state);
  add("state-summary", add_summary);
  add("frameworks", add_frameworks);
  add("slaves", add_agents);
  add("tasks", add_tasks);
  add("tasks.json", add_tasks);
  add("roles", add_roles);
  add("roles.json", add_roles);
}

} // namespace agora::mesos
