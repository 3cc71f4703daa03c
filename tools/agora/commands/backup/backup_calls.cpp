// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/backup/backup_calls.hpp"

#include "runtime/contract/backup_jobs.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "runtime/json/json_codec.hpp"
#include "tools/agora/commands/inspect_commands.hpp"
#include "tools/agora/output/human.hpp"

#include <thread>

namespace agora {

std::string time_of_backup(const volume::Backup& one) {
  return human_time(one.seconds() * std::nano::den);
}

std::string short_backup_id(const volume::Backup& one) {
  constexpr size_t as_in_restic = 8;
  return one.id().substr(0, as_in_restic);
}

std::string name_of_backup(const volume::Backup& one) {
  return short_backup_id(one) + " of " + time_of_backup(one);
}

result<json_array> find_backup_jobs(job_invocation& call) {
  using clock = std::chrono::steady_clock;
  const auto& id = call.app.id;
  auto app = call.api.get("/v2/apps" + id + "?embed=agora");
  if (!app)
    return app.error();
  const auto& owner = (*app)["app"]["labels"][owner_label];
  if (owner.text() == "agora-postgres")
    return fail(errc::conflict,
                id + " is a database, which `agora-postgres backup " + id
                  + "` backs up. If its data is lost, "
                  + restore_by_owner(owner.text(), id));
  if ((*app)["app"]["backup"].is_null())
    return fail(errc::conflict,
                id + " has no key `backup`"
                  + (owner.is_null() ? ", which names its repository"
                                     : ". If its data is lost, "
                                         + restore_by_owner(owner.text(), id)));
  for (auto end = clock::now() + call.tool.timeout; clock::now() < end;
       std::this_thread::sleep_for(std::chrono::milliseconds{100})) {
    auto page = call.api.get_pages(
      "/agora/jobs?prefix=" + id + backup_jobs::backup + "&", "jobs");
    if (!page)
      return page.error();
    auto jobs = (*page)["jobs"].items();
    if (jobs.empty() || jobs[0]["backup"].is_null())
      continue;
    std::erase_if(jobs, [&](const json_value& job) {
      return !call.app.instance.empty()
             && job["backup"]["instance"].text() != call.app.instance;
    });
    if (jobs.empty())
      return fail(errc::not_found,
                  id + " has no instance " + call.app.instance);
    return jobs;
  }
  return fail(errc::conflict,
              id + " has no backup job; see `agora explain app " + id + "`");
}

result<json_value> start_run(job_invocation& call, const std::string& job,
                             const json_object& parameters) {
  call.api.repeat_under_key();
  auto run
    = call.api.ask("POST", "/agora/runs",
                   json_object{{"job", job}, {"parameters", parameters}});
  if (!run)
    return run.error();
  return run->body;
}

result<json_value> await_run_end(job_invocation& call,
                                 const result<json_value>& run) {
  auto ended = run ? await_workflow(call, *run) : run.error();
  if (!ended)
    return ended;
  if ((*ended)["state"].text() == "RUNNING")
    return fail(errc::timeout, "job " + (*run)["job"].text()
                                 + " goes on after --wait-timeout");
  if ((*ended)["state"].text() != "SUCCEEDED")
    return fail(errc::conflict, (*ended)["reason"].text());
  return call.api.get(route_of_run(*run));
}

result<std::string> output_of_run(job_invocation& call, const json_value& run) {
  constexpr int64_t output_bytes = int64_t{16} << 20;
  std::string task;
  for (const auto& attempt : run["attempts"].items())
    task = attempt["taskId"].text();
  return read_tail(call.tool, task, "stdout", output_bytes);
}

result<volume::BackupList> read_backups(job_invocation& call,
                                        const backup_flags& flags,
                                        const std::string& instance,
                                        const std::string& kin) {
  auto run
    = await_run_end(call, start_run(call, call.app.id + backup_jobs::list,
                                    {{"APP", flags.from}, {"BACKUP", kin}}));
  auto text = run ? output_of_run(call, *run) : run.error();
  volume::BackupList list;
  if (auto bad
      = text ? from_json(*text, list, {.bytes = text->size()}) : text.error())
    return bad;
  for (auto& one : std::exchange(*list.mutable_backups(), {}))
    if (instance.empty() || one.instance() == instance)
      *list.add_backups() = std::move(one);
  return list;
}

} // namespace agora
