// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/container/console_command.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/derived_tasks.hpp"
#include "actors/frameworks/job/model/job_codec.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/console_jobs.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/client/task_lookup.hpp"
#include "tools/agora/commands/container/container_commands.hpp"
#include "tools/agora/output/progress_printer.hpp"

#include <algorithm>
#include <random>
#include <thread>
#include <utility>

namespace agora {

namespace {

/// The app decides all of these, so a flag for one would be ignored.
status check_console_flags(const work_settings& work,
                           const std::vector<std::string>& words) {
  const work_settings plain;
  if (words.empty())
    return fail(errc::invalid_config,
                "run: what? Put the command after --, as in: agora run --like "
                "/shop/web -- sh");
  if (!work.name.empty() || !work.role.empty() || work.gpus != 0
      || work.preemptible || work.priority != 0 || work.dry_run || work.gang
      || !work.secrets.empty() || !work.image.empty() || work.disk.bytes != 0
      || work.cpus_limit != 0 || !work.volumes.empty()
      || work.network != plain.network)
    return fail(
      errc::invalid_config,
      "--like goes only with -i, -t, --env, --user, --cpus and --mem");
  return {};
}

/// A job that idles in a container like that of the job `definition`, as the
/// route /agora/console makes one for an app.
result<json_value> console_of_job(json_value definition) {
  service::findings found;
  auto original = jobs::read_job(std::move(definition), "", found);
  if (!found.errors.empty() || !service::has_image(original.task()))
    return fail(errc::conflict, "Only a job with an image has a console");
  jobs::Job console;
  console.set_at_most_once(true);
  *console.mutable_parameters() = original.parameters();
  auto& task = *console.mutable_task() = original.task();
  service::make_idle(task);
  service::drop_instance_keys(task);
  return jobs::write_job(console);
}

/// The definition of a console like the app or the job `id`.
result<json_value> console_like(services_client& api, const std::string& id) {
  auto console = api.get("/agora/console" + percent_encode(id));
  if (console || code_of(console.error()) != errc::not_found)
    return console;
  auto job = api.get("/agora/jobs" + percent_encode(id));
  if (job)
    return console_of_job(job->take("definition"));
  return code_of(job.error()) == errc::not_found
           ? fail(errc::not_found, "App or job '" + id + "' does not exist")
           : job.error();
}

status apply_console_flags(json_value& job, const work_settings& work) {
  auto variables = environment_of(work.env);
  if (!variables)
    return variables.error();
  json_value env = job["env"].members();
  for (const auto& [name, value] : *variables)
    env.set(name, value);
  job.set("env", std::move(env));
  job.set("cpus", work.cpus);
  // A limit must not lie below its request.
  json_value limits = job.take("resourceLimits").members();
  if (limits["cpus"].is<double>() && limits["cpus"].number() < work.cpus)
    limits.set("cpus", work.cpus);
  if (work.mem) {
    job.set("mem", static_cast<double>(work.mem->bytes >> 20U));
    limits.take("mem");
  }
  if (!limits.members().empty())
    job.set("resourceLimits", std::move(limits));
  return {};
}

/// @returns the id of its task, once that runs.
result<std::string> await_console(services_client& api,
                                  const tool_settings& settings,
                                  const std::string& run_id) {
  using namespace std::chrono_literals;
  using clock = std::chrono::steady_clock;
  constexpr auto pull_timeout = 10min;
  progress_printer progress;
  for (auto began = clock::now();;) {
    auto run = api.get("/agora/runs/" + run_id);
    if (!run)
      return run.error();
    const auto& attempts = (*run)["attempts"].items();
    auto last = attempts.empty() ? json_value{} : attempts.back();
    auto why
      = (last["message"].is_null() ? (*run)["reason"] : last["message"]).text();
    auto waited = clock::now() - began;
    progress.clear();
    if (last["state"].text() == "TASK_RUNNING")
      return last["taskId"].text();
    if (!(*run)["endedAt"].is_null())
      return fail(errc::launch_failed, why);
    if (waited > (attempts.empty() ? settings.timeout : pull_timeout))
      return fail(errc::timeout,
                  "no agent has started the console in time; --cpus and --mem "
                  "make it smaller"
                    + (why.empty() ? "" : ": " + why));
    if (waited > 1s && !why.empty())
      progress.show(printable(why));
    std::this_thread::sleep_for(
      std::clamp<clock::duration>(waited / 10, 10ms, 500ms));
  }
}

result<int> run_in_console(services_client api, const tool_settings& settings,
                           const std::string& job,
                           const container_settings& with) {
  api.repeat_under_key();
  auto run = api.ask("POST", "/agora/runs", json_object{{"job", job}});
  auto id
    = run ? await_console(api, settings, run->body["id"].text()) : run.error();
  cluster_client masters{settings.masters, settings.timeout};
  auto task
    = id ? find_one_task(masters, settings.tenant, *id, among_several::choose)
         : id.error();
  if (!task)
    return task.error();
  // The scheduler hears of a start before the master has logged it.
  task->set_state(v1::TASK_RUNNING);
  return execute_in(settings, masters, *task, with);
}

result<int> open_console(const tool_settings& settings,
                         const std::string& services, const work_settings& work,
                         const std::vector<std::string>& words) {
  constexpr int kept_seconds = 600;
  if (auto bad = check_console_flags(work, words))
    return bad;
  auto app = work.like.starts_with('/') ? work.like : "/" + work.like;
  services_client api{settings, services};
  api.repeat_changes();
  auto job = console_like(api, app);
  if (auto bad = job ? apply_console_flags(*job, work) : job.error())
    return bad;
  // Below the app's id, it passes each `allow` that names the app.
  auto id = app + console_infix + std::to_string(std::random_device{}());
  job->set("id", id).set("removeAfter", kept_seconds);
  if (auto made = api.ask("PUT", "/agora/jobs", *job); !made)
    return made.error();
  container_settings with;
  with.words = words;
  with.user = work.user;
  with.interactive = work.interactive;
  with.terminal = work.terminal;
  auto code = run_in_console(api, settings, id, with);
  // If this fails, the task ends by itself, and the job expires.
  static_cast<void>(api.ask("DELETE", "/agora/jobs" + id + "?force=true"));
  return code;
}

} // namespace

int run_like_app(const tool_settings& settings, const std::string& services,
                 const work_settings& work,
                 const std::vector<std::string>& words) {
  return exit_code_of_command(open_console(settings, services, work, words));
}

} // namespace agora
