// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/container_requests.hpp"

#include "actors/agent/containerizer/container_phases.hpp"
#include "actors/agent/containerizer/process/process_spec.hpp"
#include "actors/agent/containerizer/successor_pulls.hpp"
#include "runtime/base/words.hpp"
#include "runtime/process/container_names.hpp"
#include "runtime/process/listening_ports.hpp"
#include "runtime/process/tree_usage.hpp"
#include "runtime/security/authorization.hpp"
#include "runtime/security/project_access.hpp"
#include "runtime/validation/project_reach.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace agora {

namespace {

using list_promise = caf::typed_response_promise<session::ContainerList>;

void describe_end(const container_event& end, session::ContainerSummary& out) {
  const auto* exited = std::get_if<container_exited>(&end);
  if (exited == nullptr)
    return;
  out.set_message(to_string(exited->status));
  if (exited->status.how != exit_status::kind::unknown)
    out.set_wait_status(exited->status.code * 256 + exited->status.signal);
}

void describe_limits(containerizer_ptr self, const held_container& which,
                     v1::ResourceStatistics& out) {
  const auto& resources = which.what.config->resources;
  auto enforces = [&](const char* feature) {
    return is_isolated(self, which)
           && !self->state.options.host->support().missing().contains(feature);
  };
  out.set_timestamp(
    static_cast<double>(to_nanoseconds(self->state.options.clock())) / 1e9);
  out.set_cpus_soft_limit(resources.cpus);
  out.set_mem_soft_limit_bytes(resources.memory);
  if (enforces("cpu") && resources.cpus_limit > 0)
    out.set_cpus_limit(resources.cpus_limit);
  if (enforces("mem") && resources.memory_limit > 0)
    out.set_mem_limit_bytes(resources.memory_limit);
  if (enforces("disk") && resources.disk > 0) {
    out.set_disk_limit_bytes(resources.disk);
    out.set_disk_used_bytes(which.disk_used);
  }
}

session::ContainerSummary summary_of(containerizer_ptr self,
                                     const held_container& which) {
  const auto& what = which.what;
  const auto* top
    = what.parent.empty() ? &which : find_container(self, what.parent);
  session::ContainerSummary out;
  out.set_id(what.container.text());
  auto is_running = which.machine.phase() >= container_phase::running;
  const auto* state_before_end = is_running ? "running" : "starting";
  out.set_state(which.end ? "ended" : state_before_end);
  if (which.end)
    describe_end(*which.end, out);
  else if (is_running)
    out.set_pid(static_cast<uint32_t>(which.process.task.pid));
  if (!what.parent.empty())
    out.set_parent(what.parent.text());
  if (top == nullptr || !top->what.config)
    return out;
  const auto& config = *top->what.config;
  out.set_framework_id(config.framework);
  if (config.task.empty())
    out.set_executor_id(config.executor);
  else
    out.set_task_id(config.task);
  out.set_isolated(is_isolated(self, *top));
  if (!config.options.image.empty())
    out.set_image(config.options.image);
  out.set_sandbox(top->what.sandbox);
  if (top == &which) {
    out.set_output_directory("");
    describe_limits(self, which, *out.mutable_statistics());
  } else if (!what.config || !what.config->nested_directory.empty()) {
    out.set_output_directory(nested_directory(what.container.text()));
  }
  return out;
}

void answer_with(containerizer_ptr self, const container_id& id,
                 list_promise& answer) {
  session::ContainerList list;
  if (const auto* which = find_container(self, id))
    *list.add_containers() = summary_of(self, *which);
  answer.deliver(std::move(list));
}

const session::Principal* asker_of(const session::ContainerRequest& request) {
  return request.has_principal() ? &request.principal() : nullptr;
}

/// What a command in the container could use beyond the project.
std::string reach_of_container(const project_scope& project,
                               const container_start& what) {
  const auto& config = *what.config;
  if (config.volume_work)
    return "the password of a repository";
  if (!config.confinement.has_role()
      || !project.has_role(config.confinement.role()))
    return "another role";
  if (config.group_has_host_ipc)
    return "the host's IPC";
  for (const auto& tag : what.volumes)
    if (!project.has_volume(tag.role(), tag.volume()->id))
      return "the volume " + tag.volume()->id;
  return reach_of(project, what.command, config.options, config.in_task_group);
}

status authorize_project(const session::Principal& who, permission what,
                         const held_container* top) {
  auto project = project_of(&who);
  if (top == nullptr || !top->what.config
      || !project.has_task(top->what.config->task))
    return outside_of(project);
  if (auto denied = authorize_in_project(&who, what, top->what.config->scope);
      denied || what == permission::view_metrics)
    return denied;
  // Also for `view`, which is all that attaching to a container's input asks.
  auto reach = reach_of_container(project, top->what);
  return reach.empty()
           ? status{}
           : refuse_foreign("task " + top->what.config->task, reach);
}

/// A container that is not known counts as the cluster's.
status authorize_for(containerizer_ptr self,
                     const session::ContainerRequest& request, permission what,
                     const container_id& id) {
  auto top_id = top_container(id);
  const auto* top = find_container(self, top_id);
  if (project_of(asker_of(request)))
    return authorize_project(request.principal(), what, top);
  return authorize_container(
    asker_of(request), what,
    top != nullptr && top->what.config ? top->what.config->scope : "",
    top_id.text());
}

/// A container may have a user that the asker's own tasks may not have.
status authorize_launch(containerizer_ptr self,
                        const session::ContainerRequest& request) {
  const auto& launch = request.launch();
  const auto* top = find_container(
    self,
    top_container(container_id{launch.parent() + request.forward().id()}));
  if (top == nullptr || !top->what.config
      || !authorize(asker_of(request), permission::administer))
    return {};
  const auto& who = request.principal();
  const auto& own = top->what.config->user;
  auto is_allowed = [&](const std::string& user) {
    // No user of a user namespace is one of the host.
    if (top->what.config->confinement.user_namespace()
        && !top->what.config->options.image.empty())
      return true;
    return who.level() == session::Principal::EXECUTOR
             ? user == own
             : std::ranges::count(who.users(), user) > 0;
  };
  if (is_allowed(own)
      && (!launch.command().has_user() || is_allowed(launch.command().user()))
      && launch.container().rlimit_info().rlimits().empty())
    return {};
  return fail(errc::permission_denied,
              who.name()
                + " may run commands only as the users of its task policy, and "
                  "without rlimits");
}

/// Fills in what no cgroup has told.
void add_tree_usage(const process_identity& shim, v1::ResourceStatistics& out) {
  if (out.has_cpus_user_time_secs() && out.has_mem_rss_bytes())
    return;
  auto used = read_tree_usage(shim);
  if (used && !out.has_cpus_user_time_secs()) {
    out.set_cpus_user_time_secs(used->user_seconds);
    out.set_cpus_system_time_secs(used->system_seconds);
  }
  if (used && !out.has_mem_rss_bytes())
    out.set_mem_rss_bytes(used->anonymous_bytes);
}

void add_listeners(pid_t shim, session::ContainerSummary& out) {
  constexpr int ports_limit = 100;
  auto found = listeners_of(static_cast<pid_t>(out.pid()), shim);
  if (!found)
    return;
  std::map<uint16_t, bool> is_open;
  for (const auto& one : *found)
    is_open[one.port] |= !one.is_loopback;
  // A part of the list would make the other ports look closed.
  if (is_open.size() > ports_limit)
    return;
  auto& listed = *out.mutable_listeners();
  for (const auto& [port, open] : is_open)
    (open ? listed.mutable_ports() : listed.mutable_loopback_ports())
      ->Add(port);
}

void list_containers(containerizer_ptr self,
                     const session::ContainerRequest& request,
                     list_promise answer) {
  auto with_usage = request.list();
  session::ContainerList list;
  std::map<std::string, process_identity> shims;
  std::map<std::string, container_start> watched;
  const std::set<std::string> only{request.only().begin(),
                                   request.only().end()};
  for (const auto& [id, which] : self->state.containers)
    if ((which.what.config || !which.owner) && !only_pulls(which)
        && (only.empty() || only.contains(id.text()))
        && !authorize_for(self, request, permission::view_metrics, id)) {
      auto& summary = *list.add_containers() = summary_of(self, which);
      if (!only.empty() && which.what.config
          && !which.what.config->options.image_volumes.name().empty())
        summary.set_retains_unkept(true);
      // The shim of an ended container may run another one by now.
      shims[id.text()] = which.end ? process_identity{} : which.process.shim;
      if (!only.empty() && !which.what.volumes.empty() && which.what.config) {
        watched[id.text()].config = which.what.config;
        watched[id.text()].volumes = which.what.volumes;
      }
    }
  if (!with_usage || !self->state.options.host) {
    answer.deliver(std::move(list));
    return;
  }
  const std::set<std::string> listening{request.with_listeners().begin(),
                                        request.with_listeners().end()};
  on_host(
    self, self->state.quick_jobs,
    [list, shims, watched,
     listening](container_host& host) -> result<session::ContainerList> {
      auto measured = list;
      for (auto& one : *measured.mutable_containers())
        if (one.has_statistics()) {
          host.read_usage(container_id{one.id()}, *one.mutable_statistics());
          add_tree_usage(shims.at(one.id()), *one.mutable_statistics());
          if (one.has_pid() && listening.contains(one.id()))
            add_listeners(shims.at(one.id()).pid, one);
          if (watched.contains(one.id()))
            if (auto is_unwritten = host.is_unwritten(watched.at(one.id())))
              one.set_is_unwritten(*is_unwritten);
          if (!one.image().empty() && host.meter() != nullptr)
            for (auto& path :
                 host.meter()->unkept_paths(container_id{one.id()}))
              one.add_unkept_paths(std::move(path));
        }
      return measured;
    },
    [answer](result<session::ContainerList> measured) mutable {
      if (measured)
        answer.deliver(std::move(*measured));
      else
        answer.deliver(std::move(measured.error()));
    });
}

status check_nested_launch(const session::ContainerRequest::Launch& launch) {
  auto refuse = [](const std::string& text) {
    return fail(errc::invalid_argument, text);
  };
  if (!is_token(launch.name(), "-_", max_key_bytes)
      || check_task_key(nested_key(launch.parent(), launch.name())))
    return refuse("a container's id has letters, digits, '-' and '_', and with "
                  "its parents' at most 200");
  if (launch.command().value().empty())
    return refuse("command.value is missing");
  if (!launch.command().uris().empty())
    return refuse("command.uris is not supported for a nested container");
  for (const auto& variable : launch.command().environment().variables())
    if (variable.has_secret())
      return refuse("command.environment: secrets are not supported");
  auto rest = launch.container();
  // This is what it does anyway.
  if (rest.linux_info().share_pid_namespace())
    rest.mutable_linux_info()->clear_share_pid_namespace();
  if (rest.linux_info().share_cgroups())
    rest.mutable_linux_info()->clear_share_cgroups();
  if (rest.linux_info().ByteSizeLong() == 0)
    rest.clear_linux_info();
  if (needs_isolation(rest) || rest.has_hostname())
    return refuse("a nested container shares all with its parent; only "
                  "tty_info and rlimit_info can be set");
  return {};
}

container_start
configure_nested(const held_container& top,
                 const session::ContainerRequest::Launch& launch) {
  auto config = std::make_shared<container_config>();
  container_start start;
  start.container = container_id{nested_key(launch.parent(), launch.name())};
  start.parent = top.what.container;
  start.sandbox = top.what.sandbox;
  start.shares_sandbox = true;
  start.command = launch.command();
  start.user = launch.command().has_user() ? launch.command().user()
                                           : top.what.config->user;
  start.limits = launch.container().rlimit_info();
  if (launch.container().has_tty_info())
    config->options.terminal = launch.container().tty_info();
  config->confinement = top.what.config->confinement;
  config->streams.set_open_input(launch.session());
  if (!launch.session())
    config->nested_directory = nested_directory(start.container.text());
  start.config = std::move(config);
  return start;
}

status make_room(containerizer_ptr self, const container_id& top) {
  auto& siblings = self->state.nested[top];
  if (siblings.size() < nested_containers_limit)
    return {};
  auto oldest = std::ranges::find_if(siblings, [self](const container_id& id) {
    return find_container(self, id)->end.has_value();
  });
  if (oldest == siblings.end())
    return fail(errc::limit_reached, std::to_string(siblings.size())
                                       + " containers run in this one");
  erase_container(self, container_id{*oldest});
  return {};
}

status launch_nested(containerizer_ptr self,
                     const session::ContainerRequest::Launch& launch,
                     list_promise answer) {
  const container_id parent{launch.parent()};
  const auto* top = find_container(self, top_container(parent));
  if (top == nullptr || !top->what.config
      || find_container(self, parent) == nullptr)
    return fail(errc::not_found,
                "there is no container " + quoted_excerpt(launch.parent()));
  if (find_container(self, parent)->machine.phase() != container_phase::running)
    return fail(errc::conflict,
                "container " + launch.parent() + " does not run");
  if (auto err = check_nested_launch(launch))
    return err;
  auto start = configure_nested(*top, launch);
  auto id = start.container;
  if (find_container(self, id) != nullptr)
    return fail(errc::already_exists, "container " + id.text() + " exists");
  if (auto err = make_room(self, start.parent))
    return err;
  self->state.nested[start.parent].push_back(id);
  return add_container(self, std::move(start), {},
                       [self, id, answer](const status& err) mutable {
                         if (err)
                           answer.deliver(err);
                         else
                           answer_with(self, id, answer);
                       });
}

/// The answer's `message` is the group that has the container's network, or
/// empty for the host's.
status allow_forward(containerizer_ptr self,
                     const session::ContainerRequest::Forward& to,
                     list_promise& answer) {
  const auto* top = find_container(self, top_container(container_id{to.id()}));
  if (top == nullptr || !top->what.config || top->end)
    return fail(errc::not_found, "the task does not run");
  const auto& config = *top->what.config;
  auto is_on_host = config.options.network == network_mode::host;
  if (is_on_host && !config.ports.contains(to.port()))
    return fail(
      errc::permission_denied,
      "a task on the host's network is reached only at its own ports: "
        + to_string(config.ports));
  session::ContainerList list;
  (*list.add_containers() = summary_of(self, *top))
    .set_network_group(is_on_host ? "" : config.group);
  answer.deliver(std::move(list));
  return {};
}

status change_container(containerizer_ptr self,
                        const session::ContainerRequest& request,
                        const container_id& id) {
  auto* which = find_container(self, id);
  if (which == nullptr)
    return fail(errc::not_found,
                "there is no container " + quoted_excerpt(id.text()));
  if (request.has_inspect())
    return {};
  if (which->owner)
    return fail(errc::invalid_argument,
                "this is no nested container; kill its task");
  if (request.has_remove() && !which->end)
    return fail(errc::conflict, "container " + id.text() + " has not ended");
  if (request.has_remove())
    erase_container(self, id);
  else
    advance(self, id,
            which->machine.signal(request.kill().gently() ? kill_mode::terminate
                                                          : kill_mode::kill));
  return {};
}

} // namespace

list_promise
answer_container_request(containerizer_ptr self,
                         const session::ContainerRequest& request) {
  auto answer = self->make_response_promise<session::ContainerList>();
  const container_id id{request.inspect() + request.remove()
                        + request.kill().id() + request.forward().id()};
  auto err
    = request.has_list()
        ? authorize_in_project(asker_of(request), permission::view_metrics,
                               request.principal().role())
        : authorize_for(
          self, request,
          request.has_inspect() ? permission::view : permission::operate,
          request.has_launch() ? container_id{request.launch().parent()} : id);
  if (!err && (request.has_launch() || request.has_forward()))
    err = authorize_launch(self, request);
  if (!err && request.has_list())
    list_containers(self, request, answer);
  else if (!err && request.has_launch())
    err = launch_nested(self, request.launch(), answer);
  else if (!err && request.has_forward())
    err = allow_forward(self, request.forward(), answer);
  else if (err = err ? err : change_container(self, request, id); !err)
    answer_with(self, id, answer);
  if (err)
    answer.deliver(std::move(err));
  return answer;
}

} // namespace agora
