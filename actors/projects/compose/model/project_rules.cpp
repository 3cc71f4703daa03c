// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/project_rules.hpp"

#include "actors/projects/compose/model/interpolation.hpp"
#include "actors/projects/compose/model/scalars.hpp"
#include "actors/projects/compose/model/typed_walks.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::compose::reader {

namespace {

void drop_if_empty(node& holder, const std::string& key) {
  if (holder[key].text.empty() && holder[key].members.empty())
    holder.take(key);
}

void expect_name(const std::string& name, place at) {
  expect(is_token(name, "._-", name.size()), {node::string, at, name},
         "a name of letters, digits and ._-");
}

void refuse_both(const node& holder, const std::string& one,
                 const std::string& other) {
  if (holder.has(one) && holder.has(other))
    throw refusal{holder[other].at, "give either " + one + " or " + other};
}

bool is_active(const node& service, const std::vector<std::string>& profiles) {
  for (const auto& own : service["profiles"].items)
    for (const auto& chosen : profiles)
      if (chosen == "*" || chosen == own.text)
        return true;
  return !service.has("profiles");
}

void add_implied_dependencies(node& service) {
  auto add = [&](const std::string& name, place at, const char* restart) {
    node dependency{node::map, at};
    dependency.ensure("condition", node::string, "service_started");
    dependency.ensure("restart", node::boolean, restart);
    complete(dependency, "dependency");
    service.ensure("depends_on").members.emplace(name, std::move(dependency));
  };
  for (const auto& link : service["links"].items)
    add(cut(link.text, ":").first, link.at, "true");
  for (const auto* key : {"network_mode", "ipc", "pid", "uts"})
    if (service[key].text.starts_with("service:"))
      add(cut(service[key].text, ":").second, service[key].at, "true");
  for (const auto& from : service["volumes_from"].items)
    if (!from.text.starts_with("container:"))
      add(cut(from.text, ":").first, from.at, "false");
}

void add_defaults(node& service, reading& shared) {
  if (!service.has("networks") && !service.has("network_mode")
      && !service.has("provider"))
    service.ensure("networks").ensure("default", node::null);
  drop_if_empty(service, "network_mode");
  if (service.has("build")) {
    auto& build = service.ensure("build");
    if (!build.has("dockerfile_inline"))
      build.ensure("dockerfile", node::string,
                   shared.dockerfile_in(build["context"].text));
    std::erase_if(build.ensure("args").members, [](const auto& argument) {
      return argument.second.kind == node::null;
    });
    drop_if_empty(build, "args");
  }
  shared.charge(service["pre_start"].items.size()
                  * service["image"].text.size(),
                service.at);
  if (service.has("pre_start") && service.has("image"))
    for (auto& step : service.ensure("pre_start").items)
      step.ensure("image", node::string, service["image"].text);
  if (service.has("scale") && service.has("deploy"))
    service.ensure("deploy").members.emplace("replicas", service["scale"]);
}

/// Stored variables go before those of .env, so that a laptop's values for
/// development do not reach production.
/// @param before What the service's earlier files have given.
void add_stored_variables(variables& environment, const variables& before,
                          const variables& own, reading& shared) {
  for (const auto& [name, value] : environment)
    if (!shared.stored.contains(name) && !shared.is_stored_secret(name)
        && !own.contains(name)
        && (!before.contains(name) || before.at(name) != value))
      shared.given_of_env_file.insert(name);
  for (const auto* given : {&shared.stored, &shared.database_urls})
    for (const auto& [name, value] : *given)
      environment[name] = value;
  shared.has_given_stored = true;
}

/// `x-agora.storedVariables` is no key of a definition, so it ends here.
bool take_stored_variables_key(node& service) {
  if (!service["x-agora"].has("storedVariables"))
    return false;
  auto wanted = service.ensure("x-agora").take("storedVariables");
  drop_if_empty(service, "x-agora");
  expect(wanted.kind == node::boolean, wanted, "true or false");
  return wanted.json().is_true();
}

void read_service_files(node& service, const scope& in) {
  auto& shared = in.shared;
  variables own;
  for (const auto& [name, value] : service["environment"].members)
    if (value.kind != node::null)
      own[name] = value.text;
  variables environment;
  if (take_stored_variables_key(service) || shared.is_bare)
    add_stored_variables(environment, {}, own, shared);
  auto files = service.take("env_file");
  for (const auto& file : files.items) {
    const auto& path = file["path"].text;
    auto is_default = path == shared.default_env_file;
    auto may_be_missing
      = is_default && (!shared.stored.empty() || shared.may_lack_env_file);
    auto before = is_default ? environment : variables{};
    if ((file.has("required") && !may_be_missing) || shared.has_file(path))
      read_env_file(file["path"], {&in.environment, &own}, shared, environment,
                    file["format"].text == "raw");
    if (is_default)
      add_stored_variables(environment, before, own, shared);
  }
  for (const auto& [name, value] : environment)
    service.ensure("environment")
      .members.emplace(name, node{node::string, files.at, value});
  variables labels;
  for (const auto& file : service["label_file"].items)
    read_env_file(file, {}, in.shared, labels);
  for (const auto& [name, value] : labels)
    service.ensure("labels").ensure(name, node::string, value);
}

void refuse_conflicts(const node& service) {
  if (!service.has("image") && !service.has("build")
      && !service.has("provider"))
    throw refusal{service.at, "a service needs an image or a build"};
  refuse_both(service, "network_mode", "networks");
  refuse_both(service["build"], "dockerfile", "dockerfile_inline");
  auto agree
    = [&](const char* key, const node& holder, const std::string& twin) {
        if (service.has(key) && holder.kind == node::map
            && service[key].text != holder[twin].text)
          throw refusal{service[key].at, key + (" differs from `" + twin)
                                           + "` at " + holder.at.text()
                                           + "; set it only there"};
      };
  const auto& deploy = service["deploy"];
  agree("scale", deploy, "replicas");
  agree("cpus", deploy["resources"]["limits"], "cpus");
  agree("mem_limit", deploy["resources"]["limits"], "memory");
  agree("pids_limit", deploy["resources"]["limits"], "pids");
  agree("mem_reservation", deploy["resources"]["reservations"], "memory");
  const auto& count
    = service.has("scale") ? service["scale"] : deploy["replicas"];
  if (service.has("container_name") && leading_number<int64_t>(count.text) > 1)
    throw refusal{count.at, "several replicas cannot share a container_name"};
  std::set<std::string> targets;
  for (const auto& mount : service["volumes"].items)
    targets.insert(mount["target"].text);
  for (const auto& mount : service["tmpfs"].items)
    expect(targets.insert(cut(mount.text, ":").first).second, mount,
           "a path where nothing else is mounted");
}

void name_resources(node& all, const std::string& kind,
                    const std::string& prefix) {
  for (auto& [name, resource] : all.members) {
    if (kind != "networks")
      expect_name(name, resource.at);
    if (kind == "volumes")
      for (const auto* key : {"driver", "driver_opts", "labels"})
        refuse_both(resource, "external", key);
    auto sources = resource.members.count("file")
                   + resource.members.count("environment")
                   + resource.members.count("content");
    if ((kind == "secrets" || kind == "configs")
        && (sources > 1 || (sources == 0 && !resource.has("external"))))
      throw refusal{resource.at, name + " needs one of "
                                   + (kind == "configs" ? "content, " : "")
                                   + "file and environment"};
    drop_if_empty(resource, "content");
    resource.ensure("name", node::string,
                    resource.has("external") ? name : prefix + name);
  }
}

/// Leaves only those resources of a `kind` that services use.
void select_resources(node& project, const std::string& kind) {
  auto declared = project.take(kind);
  if (kind == "networks" && !declared.has("default"))
    (declared.members["default"] = {node::map, project.at}).ensure("ipam");
  name_resources(declared, kind, project["name"].text + "_");
  auto use = [&](const std::string& name, place at) {
    if (!declared.has(name))
      throw refusal{at, quoted_excerpt(name)
                          + " is not declared in the top-level `" + kind + "`"
                          + suggestion(name, keys_of(declared.members))};
    project.ensure(kind).members.try_emplace(name, declared[name]);
  };
  for (const auto& [id, service] : project["services"].members) {
    for (const auto& [name, options] : service[kind].members)
      use(name, options.at);
    for (const auto* user : {&service, &service["build"]})
      for (const auto& item : (*user)[kind].items)
        if (kind != "volumes"
            || (item["type"].text == "volume" && item.has("source")))
          use(item["source"].text, item.at);
  }
}

/// Walks the dependencies of the active services, depth first.
struct dependency_walk {
  const node& services;
  const node& inactive;
  std::set<std::string> done = {};
  std::vector<std::string> trail = {};

  void visit(const std::string& name, place from) {
    constexpr size_t chain_limit = 1000;
    if (done.contains(name))
      return;
    if (inactive.has(name))
      throw refusal{from, "the service " + name
                            + " is not active; add --profile "
                            + inactive[name]["profiles"].items[0].text};
    if (!services.has(name))
      throw refusal{from, "there is no service " + quoted_excerpt(name)
                            + suggestion(name, keys_of(services.members))};
    enter(trail, name, from, chain_limit);
    for (const auto& [other, how] : services[name]["depends_on"].members)
      if (how["required"].text == "true" || !inactive.has(other))
        visit(other, how.at);
    trail.pop_back();
    done.insert(name);
  }
};

} // namespace

std::vector<std::string> resolve(node& project,
                                 const std::vector<std::string>& profiles,
                                 const scope& in) {
  auto& services = project.ensure("services");
  node inactive;
  for (const auto& name : keys_of(services.members)) {
    expect_name(name, services[name].at);
    if (!is_active(services[name], profiles))
      inactive.members[name] = services.take(name);
  }
  std::set<std::string> containers;
  for (auto& [name, service] : services.members) {
    add_implied_dependencies(service);
    add_defaults(service, in.shared);
    refuse_conflicts(service);
    read_service_files(service, in);
    if (const auto& given = service["container_name"]; given.kind != node::null)
      expect(!given.text.empty() && containers.insert(given.text).second, given,
             "a unique container_name");
  }
  dependency_walk walk{services, inactive};
  for (const auto& [name, service] : services.members)
    walk.visit(name, service.at);
  for (const auto* kind :
       {"networks", "volumes", "secrets", "configs", "models"})
    select_resources(project, kind);
  return keys_of(inactive.members);
}

} // namespace agora::compose::reader
