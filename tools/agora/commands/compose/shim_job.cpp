// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/shim_job.hpp"

#include "actors/projects/compose/translation/drafts.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/process/files/file_commands.hpp"
#include "tools/agora/commands/container/console_command.hpp"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <random>
#include <semaphore.h>
#include <thread>

namespace agora::compose {

namespace {

/// No service's id has a dot.
constexpr const char* shim_job_prefix = "/up.";

json_value shim_definition(const deployed_project& project,
                           const json_value& service, const std::string& verb,
                           bool is_root) {
  const auto& docker = service["container"]["docker"];
  json_array parameters{
    json_object{{"key", "entrypoint"}, {"value", files::command_program}},
    json_object{{"key", "network"}, {"value", "none"}}};
  for (const auto& one : docker["parameters"].items())
    if (one["key"].text() == "user" && !is_root)
      parameters.push_back(one);
  json_value own = json_object{{"parameters", std::move(parameters)}};
  translator::merge_into(own,
                         json_object{{"pullConfig", docker["pullConfig"]}});
  json_value made = json_object{};
  // Under a quota, the pull of the image counts against this memory.
  translator::merge_into(
    made, json_object{{"image", service["image"]},
                      {"dockerRules", true},
                      {"removeAfter", 600},
                      {"atMostOnce", false},
                      {"args", json_array{files::command_flag, verb}},
                      {"cpus", 0.05},
                      {"mem", project.options.has_memory_quota ? 128 : 32},
                      {"user", is_root ? "root" : service["user"]},
                      {"role", service["role"]},
                      {"secrets", docker["pullConfig"].is_null()
                                    ? json_value{}
                                    : service["secrets"]},
                      {"labels", json_object{{project_label, project.name}}},
                      {"container", json_object{{"docker", std::move(own)}}}});
  if (!project.options.has_memory_quota)
    made.set("resourceLimits", json_object{{"mem", "unlimited"}});
  return made;
}

status remove_temporary_job(services_client& api, const std::string& id) {
  auto answer = api.ask("DELETE", "/agora/jobs" + id + "?force=true");
  return answer || code_of(answer.error()) == errc::not_found ? status{}
                                                              : answer.error();
}

/// The jobs that this process has started. A signal skips their destructors,
/// and the main thread may be blocked in a build, so another thread removes
/// them, and then lets the signal end the process.
class live_shim_jobs {
public:
  /// It is never destroyed, since its thread outlives main().
  static live_shim_jobs& instance() {
    static auto* jobs = new live_shim_jobs;
    return *jobs;
  }

  /// Held while a job is created or removed, and from a signal on. So the main
  /// thread cannot take a removed job for a failed one, and deploy without it.
  std::mutex mutex;
  /// By the job's id.
  std::map<std::string, services_client> clients;

private:
  live_shim_jobs() {
    ::sem_init(&is_signalled, 0, 0);
    // An ignored signal stays so, as under nohup.
    for (auto signal : {SIGHUP, SIGINT, SIGTERM})
      if (std::signal(signal, note_signal) == SIG_IGN)
        std::signal(signal, SIG_IGN);
    std::thread{&live_shim_jobs::remove_all_at_signal, this}.detach();
  }

  static void note_signal(int signal) {
    // A second Ctrl-C does not wait for a cluster that is down.
    if (signal == SIGINT)
      std::signal(SIGINT, SIG_DFL);
    last_signal = signal;
    ::sem_post(&is_signalled);
  }

  void remove_all_at_signal() {
    while (::sem_wait(&is_signalled) != 0)
      continue;
    const std::lock_guard guard{mutex};
    for (auto& [id, api] : clients)
      if (remove_temporary_job(api, id))
        break;
    const int signal = last_signal;
    std::signal(signal, SIG_DFL);
    std::raise(signal);
    // Process 1 of a pipeline's container ignores that.
    constexpr int killed_status_base = 128;
    std::_Exit(killed_status_base + signal);
  }

  static inline sem_t is_signalled;
  static inline std::atomic<int> last_signal;
};

} // namespace

shim_job::shim_job(deployed_project& project, const site_object& service,
                   const std::string& verb, const json_value& more,
                   bool is_root)
  : project_(project),
    api_(project.cluster.scheduler(project.listing.tenant)),
    id_(project.group + shim_job_prefix
        + std::to_string(std::random_device{}())),
    image_(service.fields["image"].text()),
    started_(services_client::answer{}) {
  auto definition = shim_definition(project, service.fields, verb, is_root);
  translator::merge_into(definition.set("id", id_), more);
  api_.repeat_changes();
  auto& live = live_shim_jobs::instance();
  const std::lock_guard guard{live.mutex};
  live.clients.emplace(id_, api_);
  started_ = api_.ask("PUT", "/agora/jobs", definition);
  api_.repeat_under_key();
  if (started_)
    started_ = api_.ask("POST", "/agora/runs", json_object{{"job", id_}});
}

shim_job::~shim_job() {
  auto& live = live_shim_jobs::instance();
  const std::lock_guard guard{live.mutex};
  live.clients.erase(id_);
  // If this fails, the task ends by itself, and the job expires.
  static_cast<void>(remove_temporary_job(api_, id_));
}

bool shim_job::is_leftover(const deployed_project& project,
                           const site_object& object) {
  return object.id.starts_with(project.group + shim_job_prefix)
         && project.owns(object);
}

result<std::vector<std::string>>
shim_job::list_leftovers(const deployed_project& project) {
  auto all = project.cluster.scheduler(project.listing.tenant)
               .get_pages("/agora/jobs?prefix="
                            + percent_encode(project.group + "/") + "&",
                          "jobs");
  if (!all)
    return all.error();
  // A console outlives its service, so only another's object disowns it.
  auto is_own_console = [&](const std::string& id) {
    return id.find(console_infix) != std::string::npos
           && std::ranges::none_of(
             project.present, [&](const site_object& object) {
               return id.starts_with(object.id + console_infix)
                      && !project.owns(object);
             });
  };
  std::vector<std::string> ids;
  for (const auto& job : (*all)["jobs"].items())
    if (const auto& id = job["id"].text();
        id.starts_with(project.group + shim_job_prefix) || is_own_console(id))
      ids.push_back(id);
  return ids;
}

status shim_job::remove_leftovers(const deployed_project& project) {
  auto ids = list_leftovers(project);
  if (!ids)
    return ids.error();
  auto api = project.cluster.scheduler(project.listing.tenant);
  api.repeat_changes();
  for (const auto& id : *ids)
    if (auto failed = remove_temporary_job(api, id))
      return failed;
  return {};
}

result<json_value>
shim_job::await(bool until_end,
                std::optional<std::chrono::milliseconds> timeout) {
  using namespace std::chrono_literals;
  using clock = std::chrono::steady_clock;
  if (!started_)
    return started_.error();
  auto has_told = false;
  for (auto began = clock::now();;) {
    auto run = api_.get("/agora/runs/" + started_->body["id"].text());
    if (!run || (*run)["state"].text() == "SUCCEEDED")
      return run;
    const auto& attempts = (*run)["attempts"].items();
    auto last = attempts.empty() ? json_value{} : attempts.back();
    if (!until_end && last["state"].text() == "TASK_RUNNING")
      return run;
    auto why
      = (last["message"].is_null() ? (*run)["reason"] : last["message"]).text();
    if (!(*run)["endedAt"].is_null())
      return fail(last["state"].text() == "TASK_ERROR" ? errc::permission_denied
                                                       : errc::launch_failed,
                  why);
    auto waited = clock::now() - began;
    if (waited > timeout.value_or(attempts.empty()
                                    ? project_.cluster.tool.timeout
                                    : project_.settings.wait_timeout))
      return fail(errc::timeout, "no agent has started a task for that in time"
                                   + (why.empty() ? "" : ": " + why));
    if (waited > 2s && !timeout && !attempts.empty()
        && !std::exchange(has_told, true))
      std::fprintf(stderr, "pulling %s\n", printable(image_).c_str());
    std::this_thread::sleep_for(
      std::clamp<clock::duration>(waited / 10, 10ms, 500ms));
  }
}

} // namespace agora::compose
