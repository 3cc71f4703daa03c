// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/chronos/chronos_task.hpp"

#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/definition/launch/app_executor.hpp"
#include "runtime/base/text_file.hpp"

namespace agora::jobs {

namespace {

constexpr key_pair chronos_container_keys[]
  = {{"/container/type", "/container/type"},
     {"/container/image", "/container/docker/image"},
     {"/container/forcePullImage", "/container/docker/forcePullImage"},
     {"/container/volumes", "/container/volumes"}};
constexpr std::pair<const char*, double> chronos_resources[]
  = {{"cpus", 0.1}, {"mem", 128}};
/// Chronos fills this in, and Mesos does not enforce it by default. Agora kills
/// a task beyond its `disk`, so this value stands for none.
constexpr double chronos_default_disk = 256;

json_array with_key_renamed(json_array items, const char* from,
                            const char* to) {
  for (auto& item : items)
    if (auto value = item.take(from); !service::is_blank(value))
      item.set(to, std::move(value));
  return items;
}

json_array with_operator_renamed(json_array constraints, const char* from,
                                 const char* to) {
  for (auto& one : constraints)
    if (one.items().size() > 1 && one.items()[1].text() == from)
      (*one.mutable_items())[1] = to;
  return constraints;
}

/// Chronos writes a map as a list of {KEY: ..., "value": ...}.
json_object pairs_to_map(const json_array& pairs, const char* key) {
  json_object members;
  for (const auto& pair : pairs)
    members.emplace_back(pair[key].text(), pair["value"]);
  return members;
}

json_array map_to_pairs(const json_value& map, const char* key) {
  return to_json_array(map.members(), [&](const auto& member) {
    return json_object{{key, member.first}, {"value", member.second}};
  });
}

json_value uri_of_file(const json_value& file) {
  return file["uri"];
}

json_array take_chronos_files(job_translation& job) {
  const auto uris = job.take_list("/uris");
  auto files
    = with_key_renamed(job.take_list("/fetch"), "output_file", "destPath");
  if (files.empty())
    return to_json_array(uris, [](const json_value& uri) {
      return json_object{{"uri", uri}};
    });
  // Chronos lists each file under both keys.
  job.found.require(
    uris.empty() || to_json(uris) == to_json(to_json_array(files, uri_of_file)),
    "/uris", "cannot be combined with fetch");
  return files;
}

void read_chronos_command(job_translation& job, const json_value& container) {
  const auto command = job.take_text("/command");
  const bool shell = job.take_flag("/shell", true);
  auto arguments = job.take_list("/arguments");
  auto parameters = job.take_list("/container/parameters");
  auto files = take_chronos_files(job);
  job.found.require(!command.empty() || !container.is_null(), "/command",
                    "is required");
  const bool is_url = command.starts_with("http://")
                      || command.starts_with("https://")
                      || command.starts_with("ftp://");
  if (is_url)
    files.emplace_back(json_object{{"uri", command}, {"executable", true}});
  if (is_url || (shell && !command.empty())) {
    job.put("/cmd",
            is_url ? service::quoted_for_shell(
              "." + command.substr(command.rfind('/')))
                   : command,
            "/command");
    if (!arguments.empty())
      job.found.warn("/arguments", "has no effect with a shell, as in Chronos");
    arguments.clear();
  } else if (!command.empty()) {
    // Except under Docker, the first argument is only the name of the process.
    if (!arguments.empty()
        && (container.is_null()
            || ascii_lower(container["type"].text()) == "mesos"))
      arguments.erase(arguments.begin());
    if (container.is_null())
      arguments.emplace(arguments.begin(), command);
    else
      parameters.emplace_back(
        json_object{{"key", "entrypoint"}, {"value", command}});
  }
  job.put("/args", std::move(arguments), "/arguments");
  job.put("/fetch", std::move(files));
  if (!parameters.empty())
    job.put("/container/docker/parameters", std::move(parameters),
            "/container/parameters");
}

void read_chronos_networks(job_translation& job) {
  const std::string path = "/container/networkInfos";
  auto networks = job.take_list(path);
  if (auto name = job.take_text("/container/networkName"); !name.empty())
    networks.emplace_back(json_object{{"name", name}});
  for (auto& network : networks) {
    if (network.is_null())
      continue;
    for (const auto* key : {"protocol", "portMappings"})
      if (!service::is_blank(network.take(key)))
        job.found.warn(path + "/" + key, "has no effect, as in Chronos");
    network.set("mode", "container");
    if (network["labels"].is<json_array>())
      network.set("labels", pairs_to_map(network["labels"].items(), "key"));
  }
  const auto mode = ascii_lower(job.take_text("/container/network"));
  const bool is_host = mode.empty() || mode == "host";
  job.found.require(is_host || mode == "bridge" || mode == "user",
                    "/container/network", "must be HOST, BRIDGE or USER");
  if (networks.empty() && !is_host)
    networks.emplace_back(
      json_object{{"mode", mode == "user" ? "container" : "container/bridge"}});
  if (!networks.empty())
    job.put("/networks", std::move(networks), path);
}

void write_chronos_container(const json_value& native, json_value& spec) {
  copy_to_foreign(native, chronos_container_keys, spec);
  json_array parameters;
  json_value entrypoint;
  for (const auto& one : native["container"]["docker"]["parameters"].items()) {
    if (one["key"].text() != "entrypoint" || one["value"].text().empty()
        || spec["shell"].is_true())
      parameters.push_back(one);
    else
      entrypoint = one["value"];
  }
  if (!entrypoint.is_null()) {
    auto arguments = native["args"].items();
    if (native["container"]["type"].text() == "MESOS")
      arguments.insert(arguments.begin(), entrypoint);
    spec.set("command", entrypoint).set("arguments", std::move(arguments));
  }
  const auto* mode = "HOST";
  json_array named;
  for (const auto& network : native["networks"].items()) {
    if (network["mode"].text() == "container/bridge")
      mode = "BRIDGE";
    else if (network["mode"].text() == "container")
      named.emplace_back(
        json_object{{"name", network["name"]},
                    {"labels", map_to_pairs(network["labels"], "key")}});
  }
  set_path(spec, "/container/parameters", std::move(parameters));
  set_path(spec, "/container/network", named.empty() ? mode : "USER");
  set_path(spec, "/container/networkInfos", std::move(named));
}

} // namespace

void read_chronos_task(job_translation& job, const json_value& spec) {
  const auto& container = spec["container"];
  job.found.require(container.is_null() || !container["image"].is_null(),
                    "/container/image", "is required");
  job.move(chronos_container_keys);
  read_chronos_command(job, container);
  read_chronos_networks(job);
  for (const auto& [key, preset] : chronos_resources) {
    const auto path = std::string{"/"} + key;
    const auto given = job.take(path);
    job.put(path,
            given.is_null() || service::number_in(given) == 0 ? preset : given);
  }
  if (auto disk = job.take("/disk");
      service::number_in(disk) != chronos_default_disk)
    job.put("/disk", std::move(disk));
  job.put("/user", job.take("/runAsUser"), "/runAsUser");
  job.put("/env", pairs_to_map(job.take_list("/environmentVariables"), "name"),
          "/environmentVariables");
  job.put("/constraints",
          with_operator_renamed(job.take_list("/constraints"), "EQUALS", "IS"));
  job.found.forbid(!job.take_text("/executor").empty(), "/executor",
                   "Chronos' custom executors");
  job.found.forbid(job.take_flag("/async"), "/async",
                   "jobs that report their own end");
}

void write_chronos_task(const json_value& native, json_value& spec) {
  const auto& arguments = native["args"].items();
  spec.set("command", native["cmd"].text());
  spec.set("shell", !native["cmd"].is_null());
  spec.set("arguments", arguments);
  if (!native["container"]["docker"].is_null())
    write_chronos_container(native, spec);
  else if (!arguments.empty())
    spec.set("command", arguments[0]);
  for (const auto& resource : chronos_resources)
    spec.set(resource.first, native[resource.first]);
  spec.set("disk",
           native["disk"].number() > 0 ? native["disk"] : chronos_default_disk);
  spec.set("runAsUser", native["user"].text());
  spec.set("executor", "");
  spec.set("environmentVariables", map_to_pairs(native["env"], "name"));
  spec.set("uris", to_json_array(native["fetch"].items(), uri_of_file));
  spec.set("fetch", with_key_renamed(native["fetch"].items(), "destPath",
                                     "output_file"));
  spec.set("constraints", with_operator_renamed(native["constraints"].items(),
                                                "IS", "EQUALS"));
}

} // namespace agora::jobs
