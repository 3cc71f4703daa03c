// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/app_parameters.hpp"

#include "actors/frameworks/definition/definition_values.hpp"
#include "runtime/base/words.hpp"
#include "runtime/validation/docker_parameters.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace agora::service {

namespace {

struct parameter_note {
  /// Beginnings of KEY=VALUE.
  const char* prefixes;
  const char* text;
};

constexpr auto idle_parameters = std::to_array<parameter_note>({
  {"log-driver= log-opt=", "output goes to the sandbox"},
  {"memory-swap= memory-swappiness=",
   "a task has no swap beyond its limit of memory"},
  {"cpu-shares= memory-reservation= kernel-memory=",
   "cpus and mem decide this"},
  {"oom-kill-disable= oom-score-adj=",
   "a task is killed at its limit of memory"},
  {"cpuset- blkio- device-read- device-write- cgroup-parent=",
   "the agent sets up the cgroups, without cpusets or limits of I/O"},
  {"health- no-healthcheck=", "only healthChecks run"},
  {"restart=", "the scheduler replaces a task that ends"},
  {"stop-timeout=", "taskKillGracePeriodSeconds counts"},
  {"name= detach= interactive= sig-proxy= expose=",
   "there is no Docker daemon"},
  {"userns=host", "the task policy decides on user namespaces"},
  {"security-opt=apparmor=unconfined security-opt=apparmor:unconfined "
   "security-opt=label=disable security-opt=label:disable",
   "the agent sets no AppArmor profile or SELinux label"},
});

/// Without these, an app would run with other data, peers or settings.
constexpr auto replaced_parameters = std::to_array<parameter_note>({
  {"volumes-from=", "share a volume in a pod"},
  {"link=", "use a pod, or the other app's DNS name"},
  {"volume-driver=", "mount the storage on the agents and name it in hostPath"},
  {"publish= publish-all=", "use container.portMappings"},
  {"env-file=", "use env, with secrets for what must not be shown"},
});

template <class Notes>
const char* note_on(const Docker::Parameter& parameter, const Notes& notes) {
  // An agent has some values of these keys.
  if (container_options any;
      !apply_docker_parameter(parameter.key(), parameter.value(), any))
    return nullptr;
  auto whole = parameter.key() + "=" + parameter.value();
  for (const auto& note : notes)
    for (const auto& prefix : split_words(note.prefixes))
      if (whole.starts_with(prefix))
        return note.text;
  return nullptr;
}

bool is_limit_parameter(const Docker::Parameter& parameter) {
  const auto& key = parameter.key();
  return key == "cpus" || key == "cpu-quota" || key == "cpu-period"
         || key == "memory";
}

/// Memory is in MiB. As in Docker, 0 and a quota of -1 are no limit.
std::optional<double> limit_in(const Docker::Parameter& parameter) {
  if (uint64_t bytes = 0; parameter.key() == "memory")
    return read_docker_size(parameter.value(), bytes)
             ? std::optional{static_cast<double>(bytes) / (1 << 20)}
             : std::nullopt;
  auto number = number_in(parameter.value()).value_or(-2);
  if (parameter.key() == "cpu-quota" && number == -1)
    return 0;
  return number >= 0 && number <= 1e9 ? std::optional{number} : std::nullopt;
}

ResourceLimits parameter_limits(const App& app) {
  constexpr double default_period_us = 100'000;
  std::map<std::string, double> given;
  for (const auto& parameter : app.container().docker().parameters())
    if (is_limit_parameter(parameter))
      given[parameter.key()] = limit_in(parameter).value_or(0);
  ResourceLimits limits;
  if (given.contains("memory"))
    limits.set_mem(given["memory"]);
  if (given.contains("cpus"))
    limits.set_cpus(given["cpus"]);
  else if (given.contains("cpu-quota"))
    limits.set_cpus(
      given["cpu-quota"]
      / (given["cpu-period"] > 0 ? given["cpu-period"] : default_period_us));
  return limits;
}

} // namespace

bool is_for_agent(const Docker::Parameter& parameter) {
  return !is_limit_parameter(parameter) && parameter.key() != "tty"
         && note_on(parameter, idle_parameters) == nullptr
         && note_on(parameter, replaced_parameters) == nullptr;
}

ResourceLimits limits_of(const App& app) {
  auto limits = parameter_limits(app);
  if (limits.cpus() > 0)
    limits.set_cpus(std::max(limits.cpus(), app.cpus()));
  if (limits.mem() > 0)
    limits.set_mem(std::max(limits.mem(), app.mem()));
  limits.MergeFrom(app.resource_limits());
  return limits;
}

bool has_terminal(const App& app) {
  return app.tty()
         || std::ranges::any_of(
           app.container().docker().parameters(), [](const auto& one) {
             return one.key() == "tty" && one.value() != "false";
           });
}

void validate_own_parameters(const App& app, const std::string& path,
                             findings& found) {
  size_t index = 0;
  for (const auto& one : app.container().docker().parameters()) {
    auto place = item_path(path, index++);
    auto name = "the Docker parameter " + quoted_excerpt(one.key());
    if (const auto* reason = note_on(one, idle_parameters))
      found.warn(place, name + " has no effect: " + reason);
    else if (const auto* remedy = note_on(one, replaced_parameters))
      found.require(false, place, name + " is not supported; " + remedy);
    else if (is_limit_parameter(one))
      found.require(limit_in(one).has_value(), place,
                    name + " cannot be " + quoted_excerpt(one.value()));
    else if (one.key() == "tty")
      found.require(one.value().empty() || one.value() == "true"
                      || one.value() == "false",
                    place, name + " must be true or false");
  }
  auto wanted = parameter_limits(app);
  auto used = limits_of(app);
  if ((wanted.has_cpus() && wanted.cpus() != used.cpus())
      || (wanted.has_mem() && wanted.mem() != used.mem()))
    found.warn(
      path,
      "a limit is overridden by resourceLimits, or raised to cpus or mem");
}

} // namespace agora::service
