// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/container/container_commands.hpp"

#include "actors/frameworks/batch/exit_code.hpp"
#include "runtime/node/local_users.hpp"
#include "tools/agora/client/container_client.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/client/task_lookup.hpp"
#include "tools/agora/commands/container/container_files.hpp"
#include "tools/agora/commands/inspect_commands.hpp"
#include "tools/agora/output/container_views.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <thread>
#include <unistd.h>

namespace agora {

namespace {

session::ToolRequest container_listing(bool with_usage) {
  session::ToolRequest request;
  request.mutable_containers()->set_list(with_usage);
  return request;
}

/// Other commands keep their plain streams, because a script that was started
/// from a terminal has that terminal too.
bool is_typed_shell(const container_settings& with) {
  const std::set<std::string> shells{"sh",   "ash",  "bash",
                                     "dash", "fish", "zsh"};
  return with.words.size() == 1 && !with.interactive && !with.terminal
         && shells.contains(with.words[0].substr(with.words[0].rfind('/') + 1))
         && ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0;
}

bool is_app_asleep(tool_settings settings, const std::string& path) {
  // The answer only improves an error, which must not wait for a scheduler.
  settings.timeout = std::chrono::seconds{2};
  auto why = services_client{std::move(settings), ""}.get(
    "/agora/explain" + percent_encode(path));
  return why && (*why)["health"]["asleep"].is_true();
}

result<int> execute_in_task(const tool_settings& settings,
                            const container_settings& with) {
  if (with.words.empty())
    return fail(
      errc::invalid_config,
      "exec: what? Put the command after --, as in: agora exec TASK -- sh");
  cluster_client cluster{settings.masters, settings.timeout};
  auto task = find_awake_task(settings, cluster, with.task);
  return task ? execute_in(settings, cluster, *task, with) : task.error();
}

/// Asks the agents what their containers use.
class usage_sampler {
public:
  usage_sampler(const tool_settings& settings, const container_settings& with)
    : settings_(settings),
      with_(with),
      cluster_(settings.masters, settings.timeout) {
    // nop
  }

  /// CPU use is that since the last sample.
  result<session::ContainerList> sample() {
    auto agents = busy_agents();
    auto frameworks = agents ? wanted_frameworks() : agents.error();
    if (!frameworks)
      return frameworks.error();
    if (!with_.app.empty()) {
      auto ids = ids_of_named(cluster_, settings_.tenant, with_.app);
      if (!ids)
        return ids.error();
      tasks_ = std::move(*ids);
    }
    session::ContainerList all;
    silent_.clear();
    constexpr size_t agents_at_once = 200;
    for (size_t first = 0; first < agents->size(); first += agents_at_once)
      ask_agents(std::span{*agents}.subspan(
                   first, std::min(agents_at_once, agents->size() - first)),
                 *frameworks, all);
    add_cpu_use(std::exchange(before_, all), all);
    return all;
  }

  const std::vector<std::string>& silent_agents() const {
    return silent_;
  }

private:
  result<std::vector<v1::AgentInfo>> busy_agents() {
    session::ToolRequest request;
    request.mutable_get_agents()->set_with_tickets(true);
    if (!with_.agent.empty()) {
      auto one = find_agent(cluster_, with_.agent);
      if (!one)
        return one.error();
      *request.mutable_get_agents()->add_only() = one->info().id();
    }
    auto answer = cluster_.ask(std::move(request));
    if (!answer)
      return answer.error();
    std::vector<v1::AgentInfo> busy;
    for (const auto& agent : answer->agents().agents())
      if (agent.state() == "attached" && !agent.used().empty())
        busy.push_back(agent.info());
    return busy;
  }

  result<std::set<std::string>> wanted_frameworks() {
    std::set<std::string> ids;
    if (!with_.framework.empty()) {
      auto one = find_framework(cluster_, with_.framework, settings_.tenant);
      if (!one)
        return one.error();
      return std::set{one->info().id().value()};
    }
    auto all = frameworks_in_view(settings_, cluster_, false);
    if (!all)
      return all.error();
    for (const auto& one : all->frameworks())
      ids.insert(one.info().id().value());
    return ids;
  }

  void ask_agents(std::span<const v1::AgentInfo> agents,
                  const std::set<std::string>& frameworks,
                  session::ContainerList& all) {
    std::vector<node_address> addresses;
    for (const auto& agent : agents)
      addresses.push_back(
        {agent.hostname(), static_cast<uint16_t>(agent.port())});
    auto answers = cluster_client::ask_each(addresses, container_listing(true),
                                            settings_.timeout);
    for (size_t i = 0; i < answers.size(); ++i) {
      if (!answers[i]) {
        silent_.push_back(agents[i].id().value()
                          + " does not tell: " + text_of(answers[i].error()));
        continue;
      }
      for (const auto& one : answers[i]->containers().containers())
        if (!one.has_parent() && one.state() == "running"
            && frameworks.contains(one.framework_id())
            && (tasks_.empty() || tasks_.contains(one.task_id())))
          (*all.add_containers() = one).set_agent_id(agents[i].id().value());
    }
  }

  const tool_settings& settings_;
  const container_settings& with_;
  cluster_client cluster_;
  /// Those of --app.
  std::set<std::string> tasks_;
  session::ContainerList before_;
  std::vector<std::string> silent_;
};

tool_exit show_top(const tool_settings& settings,
                   const container_settings& with) {
  constexpr std::chrono::milliseconds shortest_interval{100};
  auto is_live = !with.once && !settings.json() && ::isatty(STDOUT_FILENO) != 0;
  usage_sampler sampler{settings, with};
  for (auto usage = sampler.sample();;) {
    std::this_thread::sleep_for(usage
                                  ? std::max(with.interval, shortest_interval)
                                  : std::chrono::seconds{0});
    if (!usage || !(usage = sampler.sample()))
      return report(usage.error());
    auto rows = is_live ? own_terminal().window_size().rows() : 0;
    auto text
      = view_of(*usage, rows > 3 ? rows - 3 : SIZE_MAX, style_of(settings));
    auto printed = settings.json()
                     ? print_json(*usage)
                     : print_text((is_live ? "\x1b[H\x1b[2J" : "") + text);
    for (const auto& agent : sampler.silent_agents())
      report(fail(errc::unreachable, "agent " + agent));
    if (!is_live || printed != tool_exit::ok)
      return sampler.silent_agents().empty() ? printed : tool_exit::failed;
  }
}

} // namespace

result<int> execute_in(const tool_settings& settings, cluster_client& cluster,
                       const session::TaskSummary& task,
                       const container_settings& with) {
  auto agent = agent_http_address(cluster, task.agent_id());
  auto parent = agent ? running_container(settings, task) : agent.error();
  if (!parent)
    return parent.error();
  session_request request{*agent, *parent, {}, with.interactive, with.terminal};
  if (is_typed_shell(with))
    request.sends_input = request.has_terminal = true;
  request.command.set_shell(false);
  request.command.set_value(with.words[0]);
  request.command.mutable_arguments()->Assign(with.words.begin(),
                                              with.words.end());
  if (!with.user.empty())
    request.command.set_user(with.user);
  return run_session(request);
}

int exit_code_of_command(const result<int>& code) {
  if (code)
    return *code;
  auto failure = static_cast<int>(report(code.error()));
  return code_of(code.error()) == errc::launch_failed ? exit_not_run : failure;
}

result<session::TaskSummary> find_awake_task(const tool_settings& settings,
                                             cluster_client& cluster,
                                             const std::string& name) {
  auto task
    = find_one_task(cluster, settings.tenant, name, among_several::choose);
  // After a long sleep, the master has forgotten the app's last task.
  auto is_gone
    = task ? task->has_ended_ns() : code_of(task.error()) == errc::not_found;
  auto path = task ? origin_of_task(task->task_id().value()).path : name;
  if (is_gone && path.starts_with('/') && is_app_asleep(settings, path))
    return fail(errc::conflict,
                path + " is asleep; a request through a balancer wakes it");
  return task;
}

result<std::string> running_container(const tool_settings& settings,
                                      const session::TaskSummary& task) {
  auto name = "task " + task.task_id().value();
  auto refusal = fail(errc::conflict, name + " does not run: it is "
                                        + v1::TaskState_Name(task.state()));
  // The master's log may lag behind a task's output, and behind `--wait`.
  auto is_starting
    = task.state() == v1::TASK_STAGING || task.state() == v1::TASK_STARTING;
  if (!is_starting && task.state() != v1::TASK_RUNNING
      && task.state() != v1::TASK_KILLING)
    return refusal;
  auto answer
    = cluster_client::ask_each(
        {{task.agent_hostname(), static_cast<uint16_t>(task.agent_port())}},
        container_listing(false), settings.timeout)
        .at(0);
  if (!answer)
    return is_starting ? refusal : answer.error();
  for (const auto& one : answer->containers().containers())
    if (!one.has_parent() && one.state() == "running"
        && one.framework_id() == task.framework_id().value()
        && (one.has_task_id()
              ? one.task_id() == task.task_id().value()
              : !is_starting
                  && one.executor_id() == task.executor_id().value()))
      return one.id();
  return is_starting
           ? refusal
           : fail(errc::not_found, name + " has no running container");
}

void add_container_commands(command& line, const tool_settings& settings,
                            container_settings& with) {
  auto& exec = line.subcommand(
    "exec", "Runs a command in a running task, and exits as it does.");
  exec.flags_only();
  exec.flag("-i,--interactive", with.interactive, "pass standard input on");
  exec.flag("-t,--tty", with.terminal, "give it a terminal");
  exec.option("-u,--user", with.user, "in place of the task's");
  exec.argument("TASK", with.task, "its app, job, short name or id");
  exec.rest("CMD...", with.words, "the command; no shell is involved");
  exec.on_run([&] {
    return exit_code_of_command(execute_in_task(settings, with));
  });

  auto& copy
    = line.subcommand("cp", "Copies files into or out of a running task.");
  copy.flags_only();
  copy.option("-u,--user", with.user,
              "read or write as this user, not the task's");
  copy.argument("SOURCE", with.source,
                "a local path or TASK:PATH; DIR/. means what is in DIR");
  copy.argument("DESTINATION", with.destination, "the other of the two");
  copy.on_run([&] {
    auto failed
      = copy_files(settings, with.source, with.destination, with.user);
    return static_cast<int>(failed ? report(failed) : tool_exit::ok);
  });

  auto& forward
    = line.subcommand("forward", "Forwards local ports to a running task.");
  forward.argument("TASK", with.task, "an app, a job, a short name or an id");
  forward.repeated("PORT", with.words, "...",
                   "PORT, LOCAL:PORT, or :PORT for a free local one; default: "
                   "the app's only port");
  auto users = std::make_shared<std::vector<std::string>>();
  add_allow_user_option(forward, *users);
  forward.on_run([&, users] {
    auto bad = serve_only_users(*users);
    return static_cast<int>(
      report(bad ? bad : forward_ports(settings, with.task, with.words)));
  });

  auto& top
    = line.subcommand("top", "Shows what tasks use of cpus and memory, live.");
  top.flags_only();
  top.option("--app", with.app, "only of this app, job or group");
  top.option("--agent", with.agent, "only on this agent");
  top.option("--framework", with.framework, "only of this framework");
  top.option("--interval", with.interval, "between two samples");
  top.flag("--once", with.once, "print one table, as without a terminal");
  top.on_run([&] {
    return static_cast<int>(show_top(settings, with));
  });
}

} // namespace agora
