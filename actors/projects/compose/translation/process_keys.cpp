// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/drafts.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

namespace agora::compose::translator {

namespace {

void add_image(service_draft& service) {
  auto& project = service.project;
  auto image = service["image"].text();
  if (!service["build"].is_null())
    project.out.builds.push_back(
      {service.name, service.id.substr(1), image, service["build"]});
  service.put("image", image.empty() ? service.id.substr(1) : image);
  service.put("dockerDefaults", true);
  if (project.options.docker_rules)
    service.put("dockerRules", json_object{});
  if (project.options.docker_rules && service["init"].is_true())
    service.pass("init", "init", "true");
  if (service["pull_policy"].text() == "always")
    service.put("container.docker.forcePullImage", true);
}

void add_commands(service_draft& service) {
  // Docker's parameter takes only the entrypoint's first word.
  auto words = service["entrypoint"].items();
  const auto& command = service["command"].items();
  if (!service["entrypoint"].is_null())
    service.pass("entrypoint", "entrypoint",
                 words.empty() ? "" : words[0].text());
  else if (command.empty() && !service["command"].is_null())
    service.differs("command", "an empty one keeps the image's command",
                    "set entrypoint to drop that");
  if (!words.empty())
    words.erase(words.begin());
  words.insert(words.end(), command.begin(), command.end());
  if (!words.empty())
    service.put("args", std::move(words));
  for (const auto& step : service["pre_start"].items())
    if (step["image"].text() != service["image"].text())
      service.refuse("pre_start", "a step has its service's image",
                     "make it a one-time service");
    else
      service.append(step["per_replica"].is_true() ? "init" : "before",
                     json_object{{"args", step["command"]}});
}

void add_parameters(service_draft& service) {
  for (auto [path, key] : {std::pair{"cap_add", "cap-add"},
                           {"cap_drop", "cap-drop"},
                           {"extra_hosts", "add-host"},
                           {"group_add", "group-add"},
                           {"ipc", "ipc"},
                           {"pid", "pid"},
                           {"pids_limit", "pids-limit"},
                           {"deploy.resources.limits.pids", "pids-limit"},
                           {"privileged", "privileged"},
                           {"read_only", "read-only"},
                           {"security_opt", "security-opt"},
                           {"shm_size", "shm-size"},
                           {"stop_signal", "stop-signal"},
                           {"tmpfs", "tmpfs"},
                           {"user", "user"},
                           {"working_dir", "workdir"}}) {
    // These lift what Agora does not impose.
    static const std::set<std::string> idle{
      "-1", "label:disable", "label=disable", "apparmor:unconfined",
      "apparmor=unconfined"};
    const auto& given = service[path];
    for (const auto& value :
         given.is<json_array>() ? given.items() : json_array(1, given))
      if (value.text().ends_with("=host-gateway"))
        service.differs(path,
                        "host-gateway gets no name, since your machine is not "
                        "the container's",
                        "give an address that the agents reach");
      else if (!value.is_null() && !idle.contains(scalar_text(value)))
        service.pass(path, key, scalar_text(value));
  }
  for (const auto& [name, value] : service["sysctls"].members())
    service.pass("sysctls", "sysctl", name + "=" + value.text());
  for (const auto& [name, value] : service["ulimits"].members())
    service.pass("ulimits", "ulimit",
                 name + "="
                   + (value.is<json_object>()
                        ? to_json(value["soft"].number()) + ":"
                            + to_json(value["hard"].number())
                        : to_json(value)));
  for (const auto& [name, value] : service["logging.options"].members())
    if (name == "max-size" || name == "max-file")
      service.pass("logging", "log-opt", name + "=" + value.text());
  for (const auto& one : service["devices"].items())
    service.pass("devices", "device",
                 one["source"].text() + ":" + one["target"].text());
}

void add_labels(service_draft& service, const char* path) {
  // In Docker these do nothing, or speak to a proxy that reads its socket.
  static const std::set<std::string> readers{
    "agora", "caddy", "dcos", "haproxy", "marathon", "traefik", "vip"};
  json_object kept;
  for (const auto& [key, value] : service[path].members())
    if (!readers.contains(ascii_lower(key.substr(0, key.find_first_of("._")))))
      kept.emplace_back(key, value);
  if (kept.size() < service[path].members().size())
    service.differs(path, "labels for proxies and schedulers are left out",
                    "use x-agora.domains or x-agora.labels");
  if (!kept.empty())
    service.put("labels", std::move(kept));
}

/// PostgreSQL's image first starts a server that has only a socket. Checks
/// begin sooner than in Docker and would pass on it, so they use TCP. A later
/// -h wins.
json_array check_words(const service_draft& service) {
  const std::string probe = "pg_isready";
  auto test = service["healthcheck.test"].items();
  if (test.size() < 2 || !(test[1].text() + " ").starts_with(probe + " ")
      || !service["environment.PGHOST"].is_null())
    return test;
  if (test[0].text() == "CMD")
    test.emplace(test.begin() + 2, "-h127.0.0.1");
  else
    test[1] = probe + " -h127.0.0.1" + test[1].text().substr(probe.size());
  return test;
}

void add_health_check(service_draft& service) {
  const auto& given = service["healthcheck"];
  const auto test = check_words(service);
  auto how = test.empty() ? "" : test[0].text();
  if (given["disable"].is_true() || how == "NONE")
    return;
  json_value check
    = json_object{{"protocol", "COMMAND"}, {"maxConsecutiveFailures", 0}};
  if (test.size() < 2)
    check.set("fromImage", true);
  else if (how == "CMD-SHELL")
    check.set("command", json_object{{"value", test[1]}});
  else
    check.set("command",
              json_object{{"argv", json_array(test.begin() + 1, test.end())}});
  for (auto [from, to, otherwise] :
       {std::tuple{"interval", "intervalSeconds", 30},
        {"timeout", "timeoutSeconds", 30},
        {"start_period", "gracePeriodSeconds", 0},
        {"retries", "unhealthyAfter", 3}})
    if (auto text = scalar_text(given[from]);
        text != "null" && text != "0" && text != "0s")
      check.set(to, given[from]);
    else if (test.size() >= 2)
      check.set(to, otherwise);
  service.append("healthChecks", check);
}

} // namespace

void add_process(service_draft& service) {
  add_image(service);
  add_commands(service);
  auto set_variables = service["environment"].members();
  std::erase_if(set_variables, [](const auto& one) {
    return one.second.is_null();
  });
  if (!set_variables.empty())
    service.put("env", std::move(set_variables));
  service.put("tty", service["tty"]);
  const auto& grace = service["stop_grace_period"];
  service.put("taskKillGracePeriodSeconds", grace.is_null() ? 10 : grace);
  add_parameters(service);
  for (const auto* path : {"annotations", "deploy.labels", "labels"})
    add_labels(service, path);
  if (!service.is_job)
    add_health_check(service);
  else if (!service["healthcheck.test"].is_null())
    service.differs("healthcheck", "a job has none", "its exit code counts",
                    severity::harmless);
}

} // namespace agora::compose::translator
