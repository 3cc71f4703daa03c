// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/container_codec.hpp"

#include "actors/frameworks/definition/app_parameters.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/definition_keys.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/definition/docker_rules.hpp"
#include "actors/frameworks/definition/external_volumes.hpp"
#include "actors/frameworks/definition/network_codec.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/definition/volume_sorter.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/validation/container_options.hpp"
#include "runtime/validation/docker_parameters.hpp"

#include <algorithm>

namespace agora::service {

namespace {

void normalize_login(json_value& container, const std::string& place,
                     findings& found) {
  auto docker = container.take("docker");
  if (is_blank(docker))
    return;
  if (!is_blank(docker.take("credential")))
    found.warn(place + "/docker/credential",
               "has no effect, as in Mesos, and is not stored; use pullConfig");
  if (is_blank(docker["pullConfig"]))
    docker.take("pullConfig");
  container.set("docker", std::move(docker));
}

void add_volumes(const App& app, v1::ContainerInfo& info) {
  for (const auto& from : app.container().host_volumes()) {
    auto source = from.has_shared() ? shared_link_of(app, from.shared()).path
                                    : from.host_path();
    if (from.has_shared() && source == from.container_path())
      continue;
    auto& volume = *info.add_volumes();
    volume.set_container_path(from.container_path());
    if (from.has_secret()) {
      volume.mutable_source()->set_type(v1::Volume::Source::SECRET);
      *volume.mutable_source()->mutable_secret()
        = secret_reference(app, from.secret());
    } else if (from.has_external()) {
      *volume.mutable_source() = external_source(from.external());
    } else {
      volume.set_host_path(from.has_sub_path() ? source + "/" + from.sub_path()
                                               : source);
    }
    volume.set_mode(from.mode() == "RO" ? v1::Volume::RO : v1::Volume::RW);
  }
}

} // namespace

v1::Secret secret_reference(const App& app, const std::string& key) {
  v1::Secret secret;
  secret.set_type(v1::Secret::REFERENCE);
  auto found = app.secrets().find(key);
  secret.mutable_reference()->set_name(
    found != app.secrets().end() ? found->second.source() : "");
  return secret;
}

void normalize_limits(json_value& holder) {
  auto limits = holder.take("resourceLimits");
  if (is_blank(limits))
    return;
  for (const auto* key : {"cpus", "mem"})
    if (ascii_lower(limits[key].text()) == "unlimited")
      limits.set(key, 0);
  holder.set("resourceLimits", std::move(limits));
}

void write_limits(json_value& holder) {
  auto limits = holder.take("resourceLimits");
  for (const auto* key : {"cpus", "mem"})
    if (limits[key].is<double>() && limits[key].number() == 0)
      limits.set(key, "unlimited");
  if (!limits.is_null())
    holder.set("resourceLimits", std::move(limits));
}

void normalize_container(json_value& app, const std::string& path,
                         findings& found) {
  normalize_docker_rules(app);
  auto container = app.take("container");
  auto place = path + "/container";
  if (container.is_null())
    container = json_object{};
  if (!found.require(container.is<json_object>(), place, "must be an object"))
    return;
  auto type = ascii_lower(container.take("type").text());
  found.require(type.empty() || type == "mesos" || type == "docker",
                place + "/type", "must be one of MESOS, DOCKER");
  found.require(type != "docker" || !is_blank(container["docker"]),
                place + "/docker", "is required for the type DOCKER");
  for (const auto* key : {"appc", "image", "mesos"})
    found.forbid(!is_blank(container.take(key)), place + "/" + key,
                 "images other than docker.image");
  normalize_login(container, place, found);
  normalize_app_network(app, container, path, found);
  json_value kept{json_object{}};
  for (const auto* key : {"docker", "linuxInfo"})
    if (auto part = container.take(key); !is_blank(part))
      kept.set(key, std::move(part));
  auto volumes
    = sort_volumes(container.take("volumes"), place + "/volumes", found);
  if (!volumes.persistent.empty())
    kept.set("volumes", std::move(volumes.persistent));
  if (!volumes.others.empty())
    kept.set("hostVolumes", std::move(volumes.others));
  if (!kept["docker"].is_null() && type != "mesos")
    kept.set("type", "DOCKER");
  if (!is_blank(kept))
    app.set("container", std::move(kept));
  for (const auto& member : container.members())
    warn_of_unknown_key(member.first, *AppContainer::descriptor(), place,
                        found);
}

void write_container(const App& app, json_value& json) {
  if (!app.has_container() && !has_own_network(app))
    return;
  auto container = app.has_container()
                     ? json["container"]
                     : json_value{json_object{{"type", "MESOS"}}};
  auto volumes = container["volumes"].items();
  auto others = container.take("hostVolumes");
  for (const auto& other : others.items())
    volumes.push_back(write_external(other));
  container.set("volumes", std::move(volumes));
  if (has_own_network(app))
    container.set(
      "portMappings",
      to_json_array(json.take("portDefinitions").items(), [](json_value port) {
        return port.set("servicePort", port.take("port"));
      }));
  json.set("container", std::move(container));
}

void add_linux_info(const LinuxInfo& from, v1::ContainerInfo& info) {
  info.set_type(info.has_docker() ? v1::ContainerInfo::DOCKER
                                  : v1::ContainerInfo::MESOS);
  auto& to = *info.mutable_linux_info();
  if (from.has_seccomp())
    to.mutable_seccomp()->ParseFromString(from.seccomp().SerializeAsString());
  if (from.ipc_info().has_mode())
    to.set_ipc_mode(from.ipc_info().mode() == LinuxInfo::IpcInfo::PRIVATE
                      ? v1::LinuxInfo::PRIVATE
                      : v1::LinuxInfo::SHARE_PARENT);
  if (from.ipc_info().has_shm_size())
    to.set_shm_size(from.ipc_info().shm_size());
}

v1::ContainerInfo container_info(const App& app) {
  v1::ContainerInfo info;
  if (has_image(app)) {
    const auto& from = app.container().docker();
    auto& docker = *info.mutable_docker();
    if (app.docker_defaults())
      info.set_docker_defaults(true);
    if (app.has_docker_rules())
      *info.mutable_docker_rules() = container_rules(app);
    docker.set_image(from.image());
    docker.set_privileged(from.privileged());
    docker.set_force_pull_image(from.force_pull_image());
    if (from.has_pull_config())
      *docker.mutable_config()
        = secret_reference(app, from.pull_config().secret());
    for (const auto& parameter : from.parameters()) {
      if (!is_for_agent(parameter))
        continue;
      auto& added = *docker.add_parameters();
      added.set_key(parameter.key());
      added.set_value(parameter.value());
    }
  }
  add_volumes(app, info);
  if (app.has_csi())
    info.set_csi_driver(app.csi());
  if (has_terminal(app))
    info.mutable_tty_info();
  if (app.container().has_linux_info())
    add_linux_info(app.container().linux_info(), info);
  if (info.ByteSizeLong() > 0)
    info.set_type(has_image(app) ? v1::ContainerInfo::DOCKER
                                 : v1::ContainerInfo::MESOS);
  return info;
}

void validate_app_container(const App& app, const std::string& path,
                            findings& found) {
  auto errors = found.errors.size();
  const auto& parameters = app.container().docker().parameters();
  auto mode
    = has_named_network(app) ? network_mode::named : network_mode::bridge;
  validate_own_parameters(app, path + "/container/docker/parameters", found);
  for (int i = 0; i < parameters.size(); ++i) {
    if (!is_for_agent(parameters[i]))
      continue;
    container_options one;
    one.network = mode;
    auto bad
      = apply_docker_parameter(parameters[i].key(), parameters[i].value(), one);
    if (one.entrypoint && !one.entrypoint->empty() && app.has_cmd())
      found.warn(item_path(path + "/container/docker/parameters", i),
                 "has no effect: cmd runs in a shell");
    if (!bad && has_own_network(app) && one.network != mode)
      bad = fail(errc::invalid_argument, "contradicts networks");
    found.require(!bad, item_path(path + "/container/docker/parameters", i),
                  bad ? text_of(bad) : "");
  }
  for (const auto& volume : app.container().host_volumes())
    found.require(volume.mode() == "RO" || volume.mode() == "RW",
                  path + "/container/volumes", "mode must be RO or RW");
  validate_shared_volumes(app, path + "/container/volumes", found);
  auto require_source = [&](const std::string& key, const std::string& place) {
    found.require(!secret_reference(app, key).reference().name().empty(), place,
                  "needs an entry " + quoted_excerpt(key)
                    + " with a source in secrets");
  };
  for (const auto& [name, key] : app.secret_env()) {
    require_source(key, (path + "/env/").append(name));
    found.require(!name.empty() && name.find('=') == std::string::npos,
                  (path + "/env/").append(name), "is not a variable's name");
  }
  for (const auto& volume : app.container().host_volumes()) {
    if (volume.has_secret())
      require_source(volume.secret(), path + "/container/volumes");
    if (volume.has_external())
      validate_external(volume, path + "/container/volumes", found);
  }
  if (const auto& docker = app.container().docker(); docker.has_pull_config())
    require_source(docker.pull_config().secret(),
                   path + "/container/docker/pullConfig");
  auto options = read_container(container_info(app));
  if (!options && found.errors.size() == errors)
    found.require(false, path + "/container", text_of(options.error()));
  if (options && options->network == network_mode::host
      && !has_own_network(app))
    for (const auto& [name, value] : options->sysctls)
      found.require(!name.starts_with("net."),
                    path + "/container/docker/parameters",
                    "the sysctl " + name + " would change the host's network");
  const auto& limits = app.resource_limits();
  found.require(limits.cpus() == 0 || limits.cpus() >= app.cpus(),
                path + "/resourceLimits/cpus", "must not be below cpus");
  found.require(limits.mem() == 0 || limits.mem() >= app.mem(),
                path + "/resourceLimits/mem", "must not be below mem");
}

} // namespace agora::service
