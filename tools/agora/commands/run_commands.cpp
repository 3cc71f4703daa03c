// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/run_commands.hpp"

#include "actors/frameworks/batch/agent_filter.hpp"
#include "actors/frameworks/batch/batch_demands.hpp"
#include "actors/frameworks/batch/batch_records.hpp"
#include "actors/frameworks/batch/job.hpp"
#include "actors/frameworks/batch/run_batch.hpp"
#include "actors/frameworks/batch/run_command.hpp"
#include "actors/frameworks/batch/run_planner.hpp"
#include "actors/scheduler/managed_scheduler.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/command_line.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/validation/demand_limits.hpp"
#include "runtime/validation/docker_parameters.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/client/container_client.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/commands/demand_commands.hpp"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <map>
#include <thread>
#include <unistd.h>
#include <utility>

namespace agora {

namespace {

constexpr double bytes_per_mib = 1024.0 * 1024.0;

result<job_size> size_of(const work_settings& work) {
  auto cpus = to_milli(work.cpus, "--cpus");
  if (!cpus)
    return cpus.error();
  double mib = work.image.empty() ? 32 : 128;
  if (work.mem)
    mib = static_cast<double>(work.mem->bytes) / bytes_per_mib;
  auto mem = to_milli(mib, "--mem");
  if (!mem)
    return mem.error();
  return job_size{*cpus, *mem, work.gpus};
}

/// Reads the file, with what the command line says of each job.
result<std::vector<job>> jobs_of(const batch_settings& batch) {
  auto size = size_of(batch.each);
  if (!size)
    return size.error();
  auto variables = environment_of(batch.each.env);
  if (!variables)
    return variables.error();
  auto text = read_job_file(batch.file);
  if (!text)
    return text.error();
  job defaults;
  defaults.size = *size;
  defaults.env = std::move(*variables);
  defaults.retries = batch.retries;
  defaults.isolated = batch.each.mem.has_value();
  defaults.precedence = {batch.each.preemptible, batch.each.priority};
  auto jobs = parse_jobs(*text, defaults);
  if (!jobs)
    return fail(code_of(jobs.error()),
                batch.file + ": " + text_of(jobs.error()));
  return jobs;
}

/// Whether a durable batch lies there, or had begun to when its process died.
/// Another framework's scheduler would be thrown out, and its tasks ended.
/// @returns how the framework has subscribed.
result<v1::FrameworkInfo> batch_to_resume(const tool_settings& settings,
                                          const batch_settings& batch) {
  cluster_client cluster{settings.masters, settings.timeout};
  auto framework = find_framework(cluster, batch.resume);
  if (!framework)
    return std::move(framework.error());
  auto& id = framework->info().id();
  auto named = "framework " + id.value();
  if (framework->state() == "ended")
    return fail(errc::conflict,
                named + " has ended: " + framework->end_reason());
  session::ListState all;
  auto state = framework_state(cluster, id, std::move(all));
  if (!state)
    return std::move(state.error());
  auto& keys = state->values();
  auto has_list = std::any_of(keys.begin(), keys.end(), [](auto& one) {
    return one.key() == batch_records::head_key;
  });
  auto has_parts = std::all_of(keys.begin(), keys.end(), [](auto& one) {
    return one.key().starts_with(batch_records::piece_prefix)
           || one.key().starts_with(batch_records::block_prefix);
  });
  auto& capabilities = framework->info().capabilities();
  // An ordinary batch is not.
  auto is_durable
    = framework->info().name() == batch_framework_name
      && std::any_of(capabilities.begin(), capabilities.end(), [](auto& one) {
           return one.type() == v1::FrameworkInfo::Capability::PARTITION_AWARE;
         });
  auto may_begin = is_durable && framework->tasks() == 0 && has_parts;
  if (!has_list && !may_begin)
    return fail(errc::conflict, named + " (" + framework->info().name()
                                  + ") is no durable batch");
  if (!has_list && batch.file.empty())
    return fail(errc::conflict,
                named + " has no list yet: name the FILE that it shall run");
  return framework->info();
}

status check_gang_flags(const work_settings& work) {
  if (!work.gang)
    return {};
  if (*work.gang == 0 || *work.gang > gang_size_limit)
    return fail(errc::invalid_config, "--gang: must be from 1 to " + std::to_string(gang_size_limit));
  if (work.interactive || work.terminal)
    return fail(errc::invalid_config, "--gang: its tasks have no standard input and no terminal");
  if (work.network.value_or("host") != "host")
    return fail(errc::invalid_config, "--gang: its tasks reach each other on the host network; leave out --network");
  return {};
}

status check_work_flags(const work_settings& work) {
  if (auto bad = check_gang_flags(work))
    return bad;
  if (work.gpus > job_gpus_limit)
    return fail(errc::invalid_config, "--gpus: must be at most " + std::to_string(job_gpus_limit));
  if (work.priority < -priority_limit || work.priority > priority_limit)
    return fail(errc::invalid_config, "--priority: must be from " + std::to_string(-priority_limit) + " to " + std::to_string(priority_limit));
  auto bad = work.role.empty() ? status{} : check_role_path(work.role);
  return bad ? fail(errc::invalid_config, "--role: " + text_of(bad)) : bad;
}

/// That of --role, or else of --tenant.
result<std::string> role_of(const tool_settings& settings,
                            const work_settings& work) {
  // A managed scheduler has its role, and its masters, from its parent.
  auto is_managed = agora_environment().contains(managed_id_variable);
  if (settings.tenant.empty() && (!uses_tls() || is_managed))
    return work.role;
  cluster_client cluster{settings.masters, settings.timeout};
  // A tenant's token has no other role than its own.
  if (auto who = uses_tls() ? own_principal(cluster) : session::Principal{};
      !who)
    return who.error();
  else if (!who->project().empty())
    return fail(errc::permission_denied,
                "this token is only for the project " + who->project()
                  + "; run the command like one of its services, as in: agora "
                    "run --like " + who->project() + "/web -- sh");
  else if (settings.tenant.empty() && !work.role.empty())
    return work.role;
  else if (settings.tenant.empty()
           || (settings.tenant == who->role() && work.role.empty()))
    return who->role();
  auto tenant = find_tenant(cluster, settings.tenant);
  if (!tenant)
    return tenant.error();
  const auto& role = tenant->lineage().declaration().role();
  if (!work.role.empty() && !is_within_role(work.role, role))
    return fail(errc::invalid_config,
                "--role: is outside of the tenant's role " + role);
  return work.role.empty() ? role : work.role;
}

result<v1::ContainerInfo> container_for(const work_settings& work) {
  v1::ContainerInfo info;
  if (!work.image.empty()) {
    info.mutable_mesos()->mutable_image()->set_type(v1::Image::DOCKER);
    info.mutable_mesos()->mutable_image()->mutable_docker()->set_name(
      work.image);
  }
  auto network = work.network.value_or(work.image.empty() || work.gang ? "host" : "bridge");
  if (network.empty())
    return fail(errc::invalid_config, "--network: the name is empty");
  if (network != "host")
    info.add_network_infos()->set_name(network);
  if (work.terminal)
    *info.mutable_tty_info() = own_terminal();
  for (const auto& text : work.volumes) {
    container_options parsed;
    if (apply_docker_parameter("volume", text, parsed))
      return fail(errc::invalid_config,
                  "--volume: write /HOST_PATH:PATH, or that with :ro");
    auto& volume = *info.add_volumes();
    volume.set_host_path(parsed.volumes[0].from);
    volume.set_container_path(parsed.volumes[0].to);
    volume.set_mode(parsed.volumes[0].read_only ? v1::Volume::RO
                                                : v1::Volume::RW);
  }
  if (info.ByteSizeLong() > 0)
    info.set_type(v1::ContainerInfo::MESOS);
  if (auto checked = read_container(info); !checked)
    return fail(errc::invalid_config, text_of(checked.error()));
  if (work.cpus_limit != 0 && !(work.cpus_limit >= work.cpus))
    return fail(errc::invalid_config,
                "--cpus-limit: must be 0, or at least --cpus");
  return info;
}

/// If input is lost, the task is killed: it would take the rest for all of it.
void pass_input_on(const tool_settings& settings, bool has_terminal,
                   const v1::TaskStatus& running) {
  auto agent = [&] {
    cluster_client cluster{settings.masters, settings.timeout};
    return agent_http_address(cluster, running.agent_id());
  }();
  auto err = agent ? send_input(
               *agent, running.container_status().container_id(), has_terminal)
                   : agent.error();
  if (!err)
    return;
  report(fail(code_of(err), "cannot pass standard input on: " + text_of(err)));
  ::kill(::getpid(), SIGTERM);
}

int refuse(const status& why) {
  report(why);
  return static_cast<int>(tool_exit::usage);
}

/// The task as a launch's checks see it: with its framework's user.
v1::TaskInfo sample_task(const run_options& options) {
  auto task = unplaced_task(options);
  if (!options.user.empty())
    task.mutable_command()->set_user(options.user);
  return task;
}

int preview_run(const tool_settings& settings, const run_options& options) {
  auto demand = run_demand(options);
  agent_filter{options.container}.restrict(demand);
  return static_cast<int>(
    show_previews(settings, {demand}, options.role, sample_task(options)));
}

int preview_batch(const tool_settings& settings, const batch_options& options) {
  std::vector<v1::Demand> demands;
  for (const auto& [request, count] : count_requests(job_table{options.jobs}, options.parallelism, options.jobs.size()))
    demands.push_back(request.to_demand(batch_framework_name, count));
  // Jobs of a batch differ in nothing that a task policy judges.
  run_options any_job;
  any_job.command = {"/bin/sh"};
  any_job.user = options.user;
  return static_cast<int>(show_previews(settings, std::move(demands),
                                        options.role, sample_task(any_job)));
}

/// Refuses what --resume would ignore.
status check_resume_flags(const batch_settings& batch) {
  const auto& each = batch.each;
  if (each.dry_run)
    return fail(errc::invalid_config, "--dry-run: is for a new batch, not for --resume");
  if (batch.file.empty() && (each.preemptible || each.priority != 0 || each.gpus > 0))
    return fail(errc::invalid_config, "--resume: --preemptible, --priority and --gpus are part of the stored list, and cannot be changed");
  return {};
}

} // namespace

result<std::map<std::string, std::string>>
environment_of(const std::vector<std::string>& words) {
  std::map<std::string, std::string> variables;
  for (const auto& word : words) {
    auto equals = word.find('=');
    auto name = word.substr(0, equals);
    if (name.empty())
      return fail(errc::invalid_config,
                  "--env: \"" + word + "\" is not of the form NAME=VALUE");
    const auto* inherited = std::getenv(name.c_str());
    if (equals != std::string::npos)
      variables[name] = word.substr(equals + 1);
    else if (inherited != nullptr)
      variables[name] = inherited;
    else
      return fail(errc::invalid_config, "--env: " + name
                                          + " is not set here; write " + name
                                          + "=VALUE");
  }
  return variables;
}

int run_in_cluster(const tool_settings& settings, const work_settings& work,
                   const std::vector<std::string>& words) {
  if (words.empty() && work.image.empty())
    return refuse(fail(errc::invalid_config,
                       "run: what? Put the command after --, as in: agora run "
                       "-- echo hello"));
  if (!work.name.empty() && !is_job_name(work.name))
    return refuse(fail(errc::invalid_config,
                       "--name: use at most 100 letters, digits, '.', '_' and "
                       "'-', and no '.' in front"));
  auto size = size_of(work);
  if (!size)
    return refuse(size.error());
  auto variables = environment_of(work.env);
  if (!variables)
    return refuse(variables.error());
  if (auto bad = check_work_flags(work))
    return refuse(bad);
  auto role = role_of(settings, work);
  if (!role)
    return refuse(role.error());
  run_options options;
  options.role = *role;
  options.user = work.user;
  options.masters = settings.masters;
  options.master_timeout = settings.timeout;
  options.command = words;
  if (!work.name.empty())
    options.name = work.name;
  options.size = *size;
  options.env = std::move(*variables);
  for (const auto& word : work.secrets) {
    auto parts = split_words(word, "=");
    if (parts.size() != 2 || options.env.contains(parts[0])
        || !options.secrets.emplace(parts[0], parts[1]).second)
      return refuse(fail(errc::invalid_config,
                         "--secret: write VARIABLE=SECRET, such as "
                         "PASSWORD=db-password, and set each variable once"));
  }
  options.quiet = settings.json();
  auto container = container_for(work);
  if (!container)
    return refuse(container.error());
  options.container = std::move(*container);
  options.disk = static_cast<double>(work.disk.bytes) / bytes_per_mib;
  options.cpus_limit = work.cpus_limit;
  options.isolated = work.mem || options.disk > 0;
  options.precedence = {work.preemptible, work.priority};
  options.gang = work.gang.value_or(0);
  if (work.dry_run)
    return preview_run(settings, options);
  std::optional<raw_terminal> raw;
  if (work.interactive)
    options.attach_input = [&](const v1::TaskStatus& running) {
      if (work.terminal)
        raw.emplace();
      // It may wait for input until this process ends.
      std::thread{pass_input_on, settings, work.terminal, running}.detach();
    };
  return run_command(std::move(options));
}

int run_batch_in_cluster(const tool_settings& settings,
                         const batch_settings& batch) {
  if (batch.file.empty() && batch.resume.empty())
    return refuse(fail(errc::invalid_config,
                       "batch: which jobs? Name a FILE with one a line, or - "
                       "for standard input, or a batch to go on with: --resume "
                       "FRAMEWORK"));
  if (auto bad = check_work_flags(batch.each))
    return refuse(bad);
  auto role = role_of(settings, batch.each);
  if (!role)
    return refuse(role.error());
  batch_options options;
  options.role = *role;
  options.user = batch.each.user;
  if (!batch.file.empty()) {
    auto jobs = jobs_of(batch);
    if (!jobs)
      return refuse(jobs.error());
    options.jobs = std::move(*jobs);
  }
  options.masters = settings.masters;
  options.master_timeout = settings.timeout;
  options.durable = batch.durable;
  if (!batch.resume.empty()) {
    if (auto bad = check_resume_flags(batch))
      return refuse(bad);
    auto resumed = batch_to_resume(settings, batch);
    if (!resumed)
      return static_cast<int>(report(resumed.error()));
    options.resume = resumed->id().value();
    options.resumes_gpus = is_capable(*resumed, v1::FrameworkInfo::Capability::GPU_RESOURCES);
    if (options.role.empty() && !resumed->roles().empty())
      options.role = resumed->roles(0);
  }
  options.parallelism = batch.parallelism;
  options.output_folder = batch.output_folder;
  options.json = settings.json();
  options.quiet = batch.quiet;
  return batch.each.dry_run ? preview_batch(settings, options) : run_batch(std::move(options));
}

} // namespace agora
