// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/process/process_spec.hpp"

#include "actors/agent/containerizer/process/process_limits.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/process/container_names.hpp"
#include "runtime/process/shim/shim_record.hpp"

#include <algorithm>
#include <utility>

namespace agora {

namespace {

constexpr std::string_view unpack_ending = ".unpack";
constexpr std::string_view pull_ending = ".pull";

launch_spec spec_for(const container_start& what, std::string key,
                     std::filesystem::path run_directory,
                     const std::string& own_user) {
  launch_spec spec;
  spec.task_key = std::move(key);
  spec.run_directory = std::move(run_directory);
  spec.sandbox = what.sandbox;
  if (what.user != own_user)
    spec.user = what.user;
  return spec;
}

/// As Docker does for its containers, and as Mesos does for others.
std::vector<std::string> image_command(const v1::CommandInfo& command,
                                       const container_options& options,
                                       const image_defaults& image) {
  std::vector<std::string> arguments{command.arguments().begin(),
                                     command.arguments().end()};
  if (!command.value().empty())
    arguments.insert(arguments.begin(), command.value());
  auto words = image.entrypoint;
  if (options.entrypoint)
    words.assign(options.entrypoint->empty() ? 0 : 1, *options.entrypoint);
  else if (arguments.empty())
    arguments = image.command;
  words.insert(words.end(), arguments.begin(), arguments.end());
  return words;
}

void set_command(const container_start& what, const image_defaults& image,
                 launch_spec& spec) {
  const auto& command = what.command;
  spec.shell = command.shell();
  spec.command = command.value();
  // A shell's command has no arguments; in the field they are ignored.
  if (spec.shell)
    return;
  spec.arguments = {command.arguments().begin(), command.arguments().end()};
  if (!what.config || what.config->options.image.empty()
      || (!what.config->options.is_docker && !command.value().empty()))
    return;
  spec.arguments = image_command(command, what.config->options, image);
  spec.command = spec.arguments.empty() ? "" : spec.arguments.front();
}

bool is_fallback(const container_start& what, const std::string& variable) {
  if (!what.config)
    return false;
  const auto& rules = what.config->options.docker_rules;
  return rules && std::ranges::count(rules->fallback_variables(), variable) > 0;
}

/// The last of several values counts.
void set_environment(const container_start& what, const launch_context& context,
                     launch_spec& spec) {
  auto& variables = spec.environment;
  // PATH, and the four that the launcher adds.
  variables.reserve(what.environment.size() + 5);
  auto add = [&](const auto& more) {
    variables.insert(variables.end(), more.begin(), more.end());
  };
  auto has_image = what.config && !what.config->options.image.empty();
  if (context.parent_shim == 0)
    variables.emplace_back("PATH", default_path);
  add(context.provisioned.environment);
  for (const auto& variable : context.provisioned.image.environment)
    if (auto equals = variable.find('=');
        equals != std::string::npos && equals > 0)
      variables.emplace_back(variable.substr(0, equals),
                             variable.substr(equals + 1));
  add(what.environment);
  const auto nested = what.config ? what.config->nested_directory : "";
  if (auto in_image = has_image || context.parent_has_image;
      in_image || !nested.empty()) {
    auto sandbox = in_image ? image_sandbox : what.sandbox;
    variables.emplace_back("MESOS_SANDBOX",
                           nested.empty() ? sandbox : sandbox / nested);
  }
  if (what.config) {
    if (what.config->options.terminal)
      variables.emplace_back("TERM", "xterm");
    add(what.config->options.environment);
  }
  for (const auto& variable : what.command.environment().variables())
    if (!is_fallback(what, variable.name())
        || std::ranges::none_of(variables, [&](const auto& earlier) {
             return earlier.first == variable.name();
           }))
      variables.emplace_back(variable.name(), variable.value());
}

output_spec rotated_output(const container_config& config,
                           const output_settings& settings) {
  auto overflow = config.streams.overflow();
  // A container can only lower the agent's limits.
  auto lower = [](uint64_t limit, uint64_t wanted) {
    return wanted == 0 || (limit != 0 && limit < wanted) ? limit : wanted;
  };
  constexpr uint64_t smallest_file = 4096;
  auto bytes = lower(settings.file_bytes, config.options.log_file_bytes);
  if (overflow == v1::TaskStreams::WAIT_FOR_READER)
    return {output_spec::mode::wait_for_reader,
            {},
            settings.file_bytes,
            settings.files - 1};
  // Readers need one rotated file, to know the offset of the current one.
  return {
    output_spec::mode::drop_oldest, config.nested_directory,
    overflow == v1::TaskStreams::KEEP_ALL || bytes == 0
      ? 0
      : std::max(bytes, smallest_file),
    std::max<uint64_t>(lower(settings.files, config.options.log_files), 2)};
}

void set_streams(const container_start& what, const launch_context& context,
                 isolation_spec& spec) {
  if (!what.log_file.empty())
    spec.output = {output_spec::mode::one_file, what.log_file};
  if (!what.config)
    return;
  const auto& config = *what.config;
  if (!config.fifo_directory.empty()) {
    auto feeds = config.volume_work->type() != v1::VolumeWork::BACKUP;
    spec.output = {feeds ? output_spec::mode::from_fifo : output_spec::mode::to_fifo, config.fifo_directory};
    return;
  }
  auto fifo = context.run_directory.native() + "/" + what.container.text();
  spec.output = what.parent.empty() || !config.nested_directory.empty()
                  ? rotated_output(config, context.output)
                  : output_spec{output_spec::mode::session,
                                fifo + std::string{shim::session_suffix}};
  const auto& terminal = config.options.terminal;
  if (terminal || config.streams.open_input())
    spec.input = fifo + std::string{shim::input_suffix};
  if (terminal) {
    spec.terminal = true;
    spec.rows = terminal->window_size().rows();
    spec.columns = terminal->window_size().columns();
  }
}

void set_parent(const container_start& what, const launch_context& context,
                isolation_spec& spec) {
  if (what.config && !what.config->nested_directory.empty())
    spec.working_directory
      = (context.parent_has_image ? image_sandbox : what.sandbox)
        / what.config->nested_directory;
  if (context.parent_shim == 0)
    return;
  spec.parent_shim = static_cast<uint64_t>(context.parent_shim);
  spec.parent_record
    = shim_record_path(context.run_directory, what.parent.text());
  spec.takes_parents_user = !what.config || !what.command.has_user();
}

/// A shim that has seen secrets, or has granted more than a plain process has,
/// runs nothing else. A custom executor's variables include its token.
std::string shim_group_of(const container_start& what) {
  const auto* config = what.config.get();
  if (config == nullptr || config->task.empty() || what.secrets
      || config->wants_isolation || config->options.privileged
      || config->in_task_group || !config->gpus.empty())
    return {};
  return config->role + " " + config->framework;
}

void confine_fetcher(const container_config& config, fetch_plan& plan) {
  const auto& confinement = config.confinement;
  plan.role = confinement.role();
  if (!confinement.has_tenant())
    return;
  plan.host_paths = {confinement.host_paths().begin(),
                     confinement.host_paths().end()};
  plan.disk_bytes = config.resources.disk;
}

} // namespace

result<launch_spec> process_spec(const container_start& what,
                                 launch_context context) {
  auto limits = process_limits_of(what.limits);
  if (!limits)
    return std::move(limits.error());
  if (context.isolation) {
    set_streams(what, context, *context.isolation);
    set_parent(what, context, *context.isolation);
  }
  auto spec = spec_for(what, what.container.text(),
                       std::move(context.run_directory), context.own_user);
  spec.shim_group = shim_group_of(what);
  spec.limits = std::move(*limits);
  set_command(what, context.provisioned.image, spec);
  if (spec.command.empty() && what.config
      && !what.config->options.image.empty())
    return fail(errc::invalid_argument,
                "neither the task nor its image has a command");
  set_environment(what, context, spec);
  if (!context.isolation)
    return spec;
  for (const auto& step : what.command.init()) {
    if (step.arguments().empty())
      return fail(errc::invalid_argument, "an init step has no program");
    context.isolation->init_steps.emplace_back(step.arguments().begin(),
                                               step.arguments().end());
  }
  if (what.config && what.parent.empty()
      && what.config->options.network == network_mode::host)
    for (auto port : what.config->exclusive_ports)
      context.isolation->held_ports.push_back(to_string(port));
  if (context.isolation->takes_parents_user)
    spec.user.clear();
  spec.isolation
    = std::make_shared<isolation_spec>(std::move(*context.isolation));
  return spec;
}

launch_spec fetcher_spec(const container_start& what,
                         std::vector<fetch_step> steps,
                         const fetcher_settings& fetcher,
                         const std::filesystem::path& work_dir,
                         const std::string& own_user) {
  auto spec = spec_for(what, unpack_key(what.container),
                       run_directory(work_dir), own_user);
  spec.shell = false;
  spec.command = fetcher.program;
  fetch_plan plan{std::move(steps), std::exchange(spec.user, {}),
                  fetch_cache_root(work_dir), fetcher.cache_bytes};
  if (what.config)
    confine_fetcher(*what.config, plan);
  spec.environment = fetch_plan_variables(plan);
  spec.environment.insert(spec.environment.end(), fetcher.environment.begin(),
                          fetcher.environment.end());
  return spec;
}

std::string unpack_key(const container_id& container) {
  return container.text() + std::string{unpack_ending};
}

std::string pull_key(const container_id& container) {
  return container.text() + std::string{pull_ending};
}

container_id helped_container(const std::string& key) {
  for (auto ending : {unpack_ending, pull_ending})
    if (key.ends_with(ending))
      return container_id{key.substr(0, key.size() - ending.size())};
  return {};
}

container_id top_container(const container_id& container) {
  return container_id{
    container.text().substr(0, container.text().find(nested_mark))};
}

} // namespace agora
