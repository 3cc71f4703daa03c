// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/backup_tasks.hpp"

#include "actors/agent/containerizer/app_commands.hpp"
#include "actors/agent/isolation/backup_files.hpp"
#include "actors/agent/sandbox/worked_volumes.hpp"
#include "runtime/backup/repository_codec.hpp"
#include "runtime/backup/runner_protocol.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/json/json_codec.hpp"

#include <thread>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// A launch that was logged before cluster version 21 has whatever VolumeWork
/// the framework sent.
status check_reach(const container_config& config) {
  for (const auto& one : config.volume_work->volumes())
    if (auto tag = tag_from_wire(one.resource());
        !tag || tag->volume() == nullptr
        || (config.confinement.has_role()
            && tag->role() != config.confinement.role()))
      return fail(errc::permission_denied,
                  "volume_work names no volume of the task's role");
  return validate_volume_work(*config.volume_work);
}

status reach_directory(const std::string& path, const fs::path& work_dir,
                       container_config& config) {
  auto is_within = [&](const fs::path& base) {
    return (path + "/").starts_with((base / "").lexically_normal().native());
  };
  // The task has its own mounts there, so its backups would end with it.
  if (is_within("/dev") || is_within(work_dir))
    return fail(
      errc::invalid_argument,
      "a repository cannot be in /dev or in the agent's work directory");
  const auto& policy = config.confinement;
  if (!policy.has_tenant() || policy.host_tmp())
    return {};
  for (const auto& allowed : policy.host_paths())
    if (!allowed.ends_with(":ro") && is_within(allowed)) {
      config.options.volumes.push_back(
        {volume_option::kind::host, allowed, allowed});
      return {};
    }
  return fail(errc::permission_denied,
              "the task policy of role " + policy.role()
                + " does not allow writing to the host path " + path
                + "; see `agora policy`");
}

} // namespace

status configure_runner(containerizer_ptr self, container_start& what) {
  const auto& options = self->state.options;
  if (!options.host)
    return {};
  auto config = std::make_shared<container_config>(*what.config);
  std::string secret;
  for (const auto& one : what.command.environment().variables())
    if (one.name() == repository_variable)
      secret = one.value();
  auto repository = decode_repository(secret);
  auto err = repository ? check_reach(*config) : repository.error();
  if (!err && repository->url().starts_with('/'))
    err = reach_directory(repository->url(), options.work_dir, *config);
  if (err)
    return err;
  // The task's own variables go too: LD_PRELOAD would run any code.
  what.command.Clear();
  what.command.set_shell(false);
  what.command.set_value(options.fetcher.program);
  what.command.add_arguments(options.fetcher.program);
  what.command.add_arguments("volume");
  auto& variables = what.environment;
  variables.emplace_back(repository_variable, secret);
  variables.emplace_back(runner::work_variable, to_json(*config->volume_work));
  if (config->trial_copy)
    variables.emplace_back(runner::headroom_variable,
                           std::to_string(options.gc.disk_headroom));
  // Go sizes itself by the machine, and restic has buffers for each thread.
  constexpr uint64_t thread_bytes = uint64_t{128} << 20;
  if (auto limit = config->resources.memory_limit; limit > 0) {
    variables.emplace_back("GOMEMLIMIT", std::to_string(limit / 3 * 2));
    variables.emplace_back(
      "GOMAXPROCS",
      std::to_string(std::min<uint64_t>((limit - 1) / thread_bytes + 1,
                                        std::thread::hardware_concurrency())));
  }
  if (auto root = std::to_string(config->confinement.root_id());
      config->confinement.user_namespace()
      && config->volume_work->app_has_image())
    what.user = root + ":" + root;
  what.config = config;
  return options.host->check(*config);
}

std::vector<volume_link> locks_of(containerizer_ptr self,
                                  const container_start& what) {
  auto locks = links_of(self, what.volumes);
  if (!has_volume_work(what))
    return locks;
  // Two runners with one hostname would remove each other's locks in restic.
  locks.push_back({what.config->options.hostname, {}});
  const auto& work = *what.config->volume_work;
  if ((work.form() == v1::VolumeWork::STOPPED
       && work.type() != v1::VolumeWork::VERIFY)
      || work.type() == v1::VolumeWork::RESTORE)
    for (const auto& one : worked_volumes(self->state.options.work_dir, work))
      locks.push_back({one.directory, {}});
  return locks;
}

void tend_stopped_backup(containerizer_ptr self, const container_id& id) {
  const auto* task = find_container(self, id);
  if (task == nullptr || task->end)
    return;
  const auto& config = *task->what.config;
  if (config.volume_work->type() != v1::VolumeWork::BACKUP
      || config.volume_work->form() != v1::VolumeWork::STOPPED)
    return;
  // In a later turn, so that the task is reported as running first.
  self->delayed_send(
    self, tending_interval, actor_continuation{[self, id] {
      const auto* runner = find_container(self, id);
      if (runner == nullptr || runner->end
          || !is_runner_ready(runner_files(self->state.options.work_dir, id)))
        return tend_stopped_backup(self, id);
      if (auto owner = caf::actor_cast<container_owner_actor>(runner->owner))
        self->send(owner,
                   container_events{
                     {}, {container_wait{id, backup_jobs::has_read_volumes}}});
      self->state.volumes.release(
        id, {{runner->what.config->options.hostname, {}}});
    }});
}

} // namespace agora
