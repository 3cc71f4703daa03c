// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/preparation/trial_task.hpp"

#include "actors/frameworks/definition/launch/app_executor.hpp"
#include "actors/frameworks/definition/launch/task_variables.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/service/codec/backup_key.hpp"
#include "actors/frameworks/service/preparation/step_task.hpp"

#include <numeric>

namespace agora::service {

namespace {

/// `await` repeats a command, and shows the output of its last try.
constexpr const char* trial_functions = R"sh(
await() {
  tries=0
  until said=$(eval "$1" 2>&1 </dev/null); do
    [ $((tries += 1)) -le $seconds ] || { echo "$2: $said" >&2; exit 1; }
    sleep 1
  done
}
listens() {
  case $(cat /proc/net/tcp* 2>/dev/null) in *':0000 0A '*) ;; *) false ;; esac
}
)sh";

/// A restore command may count on a healthy instance, and a copy has no checks.
std::string readiness_command(const HealthCheck& check) {
  if (check.protocol() != HealthCheck::COMMAND)
    return "listens";
  auto command = check.command().value();
  for (const auto& word : check.command().argv())
    command += " " + quoted_for_shell(word);
  return command;
}

void keep_own_mounts(const App& app, AppContainer& container) {
  auto written = written_shared_volumes(app);
  for (auto& one : std::exchange(*container.mutable_host_volumes(), {})) {
    if (written.contains(one.shared())) {
      one.set_host_path(shared_link_of(app, one.shared()).path
                        + (one.has_sub_path() ? "/" + one.sub_path() : ""));
      one.clear_shared();
    } else if (one.has_copy()) {
      one.set_host_path(one.copy());
      one.clear_shared();
    }
    one.clear_sub_path();
    one.clear_no_copy();
    one.clear_copy();
    if (!one.has_external() && !one.has_shared()
        && !one.host_path().starts_with('/')
        && one.host_path() != one.container_path())
      *container.add_host_volumes() = std::move(one);
  }
  container.clear_volumes();
}

} // namespace

App copy_for_trial(const service_table& table, const Spec& spec,
                   uint32_t number) {
  const auto& app = spec.app();
  auto copy = without_instance(app, table.scope, spec,
                               list_addresses(table, app), number);
  keep_own_mounts(app, *copy.mutable_container());
  if (app.numbered())
    (*copy.mutable_env())["AGORA_INSTANCE"] = std::to_string(number);
  // An app may need its ports' variables to start. Any port is free in the
  // copy.
  constexpr uint32_t first_port = 31000;
  port_list ports;
  ports.Resize(app.port_definitions_size(), 0);
  std::iota(ports.begin(), ports.end(), first_port);
  task_variables variables;
  add_port_variables(variables, app, ports);
  copy.mutable_env()->insert(variables.begin(), variables.end());
  copy.clear_networks();
  copy.clear_network();
  copy.clear_bandwidth();
  copy.clear_internal();
  copy.clear_constraints();
  copy.clear_resource_limits();
  copy.clear_gpus();
  if (app.backup().verify().has_mem())
    copy.set_mem(app.backup().verify().mem());
  return copy;
}

std::string trial_command(const App& app) {
  const auto& rule = app.backup();
  auto script = "seconds=" + std::to_string(rule.verify().wait_seconds())
                + trial_functions;
  if (rule.has_command()) {
    for (const auto& check : app.health_checks())
      if (!check.from_image())
        script += "await " + quoted_for_shell(readiness_command(check))
                  + " 'the copy is not healthy'\n";
      else if (rule.has_restore()) // Only the agent knows the image's check.
        script += "(await listens) 2>/dev/null\n";
    script
      += "(eval " + quoted_for_shell(restore_command_of(rule)) + ") || exit\n";
  }
  return script + "await " + quoted_for_shell(rule.verify().command())
         + " 'the check has failed'";
}

} // namespace agora::service
