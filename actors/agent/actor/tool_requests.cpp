// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/actor/agent_state.hpp"
#include "actors/agent/operator/agent_view.hpp"
#include "actors/agent/shipping/log_shipper.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/session/session_actor.hpp"
#include "runtime/security/access_guard.hpp"
#include "runtime/security/project_access.hpp"
#include "runtime/base/words.hpp"

#include "agora/volume/external.pb.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace agora {

namespace {

/// Adds the metrics of the parts that only some agents have.
void add_optional_metrics(const agent_state& state, session::MetricList& out) {
  auto add = [&](const std::string& name, const auto& value) {
    auto& added = *out.add_metrics();
    added.set_name(name);
    added.set_value(static_cast<double>(value));
  };
  if (const auto& host = state.seams.network)
    for (const auto& [name, value] : host->metrics())
      add(name, value);
  if (const auto& host = state.seams.transfers)
    add("volumes/moved_bytes", *host->moved_bytes);
  if (volume::ExternalReport report;
      state.csi_report.has_external_volumes()
      && report.ParseFromString(state.csi_report.external_volumes())) {
    auto failing = std::ranges::count_if(
      report.held(), &volume::ExternalReport::Held::has_error);
    add("csi/drivers", report.drivers_size());
    add("csi/volumes_staged", report.held_size() - failing);
    add("csi/volumes_failing", failing);
  }
  if (state.lending_report.has_lending()) {
    const auto& report = state.lending_report.lending();
    add("lending/lendable_cpus", report.cpus());
    add("lending/lendable_mem", report.mem());
    add("lending/evictions", report.evictions());
  }
  if (const auto& shipper = state.seams.shipper)
    for (const auto& [name, value] : shipper->report->metrics())
      add(name, value);
}

/// A part of a file comes from a thread that is also busy removing sandboxes.
constexpr std::chrono::seconds read_timeout{60};

struct task_files {
  std::filesystem::path sandbox;
  bool ended = false;
};

/// The newest attempt of a task that the agent has forgotten, by the layout of
/// its sandboxes.
std::optional<task_files> search(const agent_books& books,
                                 const task_key& key) {
  auto attempts
    = std::filesystem::path{sandbox_path(books, key.framework, key.task.text(),
                                         container_id{"x"})}
        .parent_path();
  std::optional<task_files> newest;
  std::filesystem::file_time_type newest_time;
  std::error_code ignored;
  for (auto& entry : std::filesystem::directory_iterator{attempts, ignored}) {
    auto time = entry.last_write_time(ignored);
    if (newest && time <= newest_time)
      continue;
    newest = task_files{entry.path(), true};
    newest_time = time;
  }
  return newest;
}

result<task_files> files_of(const agent_state& state, const task_key& key) {
  if (auto task = state.books().tasks.find(key)) {
    if (task->sandbox.empty())
      return fail(errc::not_found,
                  "task '" + key.task.text()
                    + "' never had a sandbox: " + task->latest.message());
    return task_files{task->sandbox, task->ended()};
  }
  if (auto sandbox = state.ended.find(key))
    return task_files{*sandbox, true};
  if (auto found = search(state.books(), key))
    return std::move(*found);
  return fail(errc::not_found,
              "this agent knows no task '" + key.task.text()
                + "' of framework '" + key.framework.text()
                + "': it runs elsewhere, or its sandbox was removed");
}

void respond(agent_ptr self, session_number number, uint64_t id,
             session::ToolResponse response) {
  auto found = self->state.peers.find(number);
  if (found == self->state.peers.end())
    return;
  response.set_id(id);
  session::ToolResponses body;
  *body.add_responses() = std::move(response);
  found->second.send(self, body);
}

void respond_error(agent_ptr self, session_number number, uint64_t id,
                   const status& reason) {
  session::ToolResponse response;
  auto code = code_of(reason);
  // What is not ours comes from CAF: the reader did not answer in time.
  response.mutable_error()->set_code(
    to_string(code == errc::none ? errc::timeout : code));
  response.mutable_error()->set_text(text_of(reason));
  respond(self, number, id, std::move(response));
}

void read_file(agent_ptr self, session_number number, uint64_t id,
               const session::ReadFile& request) {
  auto& state = self->state;
  auto files = files_of(state, task_named_in(request));
  if (!files) {
    respond_error(self, number, id, files.error());
    return;
  }
  auto limit = state.books().options.limits.file_chunk_bytes;
  auto length = request.has_length()
                  ? std::min(limit, static_cast<size_t>(request.length()))
                  : limit;
  sandbox_read what{files->sandbox, request.path(), request.offset(), length};
  what.spans_rotations
    = request.path() == "stdout" || request.path() == "stderr";
  if (request.consume())
    what.consume_below = state.books().options.output.files - 1;
  // Asked before the file is read: an ended task's file is complete then.
  auto ended = files->ended;
  self->request(state.containers, read_timeout, std::move(what))
    .then(
      [self, number, id, ended](session::FileChunk& chunk) {
        session::ToolResponse response;
        chunk.set_ended(ended);
        *response.mutable_file_chunk() = std::move(chunk);
        respond(self, number, id, std::move(response));
      },
      [self, number, id](const caf::error& reason) {
        respond_error(self, number, id, reason);
      });
}

void ask_containerizer(agent_ptr self, session_number number, uint64_t id,
                       session::ContainerRequest request) {
  auto who = principal_of(self, number);
  request.clear_principal();
  if (who)
    *request.mutable_principal() = *who;
  // Only one of these is set. A command's arguments may hold secrets.
  auto target = request.launch().parent() + request.kill().id()
                + request.remove() + request.inspect() + request.forward().id();
  const auto* action = request.has_launch() ? "exec" : "container";
  auto changes = request.has_launch() || request.has_kill();
  std::string port;
  if (request.has_forward()) {
    action = "forward";
    changes = true;
    port = ":" + std::to_string(request.forward().port());
  }
  self->request(self->state.containers, read_timeout, std::move(request))
    .then(
      [=](session::ContainerList& list) {
        if (changes)
          audit_on_agent(self, who, action,
                         list.containers().empty()
                           ? target
                           : list.containers(0).task_id()
                               + list.containers(0).executor_id() + port,
                         {});
        session::ToolResponse response;
        *response.mutable_containers() = std::move(list);
        respond(self, number, id, std::move(response));
      },
      [=](const caf::error& reason) {
        audit_on_agent(self, who, action, target + port, reason);
        respond_error(self, number, id, reason);
      });
}

/// With `may_be_old`, the view also has what has ended.
void send_view(agent_ptr self, session_number number,
               const session::ToolRequest& request) {
  session::ToolResponse response;
  auto& view = *response.mutable_agent_view()
    = view_of(self->state.books(), request.may_be_old());
  restrict_view(principal_of(self, number), view);
  view.set_attached(self->state.attached);
  if (view.attached())
    view.set_master_hostname(self->state.master_hostname);
  view.set_problem(host_condition_of(self).problem());
  respond(self, number, request.id(), std::move(response));
}

/// The containerizer decides on containers, whose owners it knows.
status authorize_on_agent(const agent_state& state, const principal_ptr& who,
                          const session::ToolRequest& request) {
  if (const auto& file = request.read_file(); request.has_read_file())
    return state.owners.authorize_read(who, join_words({path_element(file.framework_id().value()), path_element(file.task_id().value()), "latest", file.path()}, "/"));
  if (request.has_check_sandboxes())
    return state.owners.authorize_read(who, request.check_sandboxes());
  if (request.has_get_agent_view())
    return authorize_in_project(who.get(), permission::view_cluster, scope_of(who));
  return authorize(who, request.has_containers() ? permission::identify
                                                 : permission::administer);
}

void answer_request(agent_ptr self, session_number number,
                    const session::ToolRequest& request) {
  auto who = principal_of(self, number);
  session::ToolResponse done;
  done.mutable_done();
  if (auto denied = authorize_on_agent(self->state, who, request)) {
    audit_on_agent(
      self, who, request.has_get_agent_view() ? "get_agent_view" : "read_file",
      request.read_file().task_id().value() + request.check_sandboxes(),
      denied);
    respond_error(self, number, request.id(), denied);
  } else if (request.has_read_file()) {
    read_file(self, number, request.id(), request.read_file());
  } else if (request.has_check_sandboxes()) {
    respond(self, number, request.id(), std::move(done));
  } else if (request.has_containers()) {
    ask_containerizer(self, number, request.id(), request.containers());
  } else if (request.has_get_agent_view()) {
    send_view(self, number, request);
  } else if (request.has_get_metrics()) {
    *done.mutable_metrics() = metrics_of(self->state.books(), self->state.seams.files->removals);
    add_optional_metrics(self->state, *done.mutable_metrics());
    respond(self, number, request.id(), std::move(done));
  } else {
    respond_error(self, number, request.id(),
                  fail(errc::invalid_argument,
                       "this is an agent: only files can be asked for; ask "
                       "the master for everything else"));
  }
}

} // namespace

principal_ptr principal_of(agent_ptr self, session_number number) {
  const auto& state = self->state;
  if (auto found = state.peers.find(number); found != state.peers.end())
    return found->second.principal();
  // A session that was turned away may still have sent something.
  return state.books().options.guard ? std::make_shared<session::Principal>()
                                     : nullptr;
}

void audit_on_agent(agent_ptr self, const principal_ptr& who,
                    std::string_view action, std::string_view target,
                    const status& outcome) {
  if (who && (!outcome || is_access_refusal(outcome)))
    self->state.books().options.guard->audit(
      make_audit_record(*who, action, target, who->role(), outcome));
}

void answer_tool(agent_ptr self, session_number number,
                 session::ToolRequests& requests) {
  for (auto& request : requests.requests())
    answer_request(self, number, request);
}

} // namespace agora
