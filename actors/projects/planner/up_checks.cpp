// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/up_checks.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/secret_references.hpp"
#include "runtime/resources/named_volumes.hpp"

#include "agora/network/requests.pb.h"

#include <algorithm>

namespace agora::compose {

namespace {

void drop_expected_variables(json_value& task,
                             const std::set<std::string>& expected) {
  auto variables = task["command"]["environment"]["variables"].items();
  auto is_expected = [&](const json_value& variable) {
    return std::ranges::any_of(
      references_in(variable["secret"]["reference"]["name"].text()),
      [&](const std::string& name) {
        return expected.contains(name);
      });
  };
  if (std::erase_if(variables, is_expected) > 0)
    task.set("command",
             task.take("command").set("environment",
                                      json_object{{"variables", variables}}));
}

/// Leaves out new volumes, and the secrets, which the planner has checked.
json_value
without_planned_parts(json_value sample, const site_plan& plan,
                      const std::set<std::string>& expected_secrets) {
  auto volumes = sample["volumes"].items();
  for (const auto& edit : plan.of_masters)
    std::erase_if(volumes, [&](const json_value& id) {
      return id.text() == edit.object.id;
    });
  auto tasks = sample["tasks"].items();
  for (auto& task : tasks) {
    drop_expected_variables(task, expected_secrets);
    auto container = task.take("container");
    if (container.is_null())
      continue;
    auto mounts = container["volumes"].items();
    std::erase_if(mounts, [](const json_value& mount) {
      return !mount["source"]["secret"].is_null();
    });
    task.set("container", container.set("volumes", std::move(mounts)));
  }
  return sample.set("volumes", std::move(volumes))
    .set("tasks", std::move(tasks));
}

result<json_array> ask_obstacles(const deployed_project& project,
                                 const json_value& part, json_array samples) {
  if (samples.empty())
    return json_array{};
  auto answer
    = project.scheduler.send({"POST", "/agora/obstacles",
                              json_object{{"frameworkId", part["frameworkId"]},
                                          {"samples", std::move(samples)}}});
  if (!answer)
    return answer.error();
  return answer->body["obstacles"].items();
}

bool has_refusal(const json_array& obstacles, const std::string& id) {
  return std::ranges::any_of(obstacles, [&](const json_value& obstacle) {
    return obstacle["id"].text() == id
           && obstacle["code"].text() == codes::launch_refused;
  });
}

/// A VOLUME of its image moves an app from the role `*` to that of volumes. If
/// only that one may run it, its `obstacles` wait until the image is inspected.
status defer_refusals(deployed_project& project, const site_objects& wanted,
                      const json_value& part, const json_array& samples,
                      json_array& obstacles) {
  if (!project.options.docker_rules || !project.options.awaits_image_volumes
      || project.request.dry_run() || !project.listing.tenant.empty())
    return {};
  json_array moved;
  for (const auto& sample : samples) {
    const auto& id = sample["id"].text();
    auto object = std::ranges::find_if(wanted, [&](const site_object& other) {
      return other.kind == "app" && other.id == id;
    });
    if (auto demand = sample["demand"]; has_refusal(obstacles, id)
                                        && demand["role"].text() == "*"
                                        && object != wanted.end())
      moved.emplace_back(sample).set("demand",
                                     demand.set("role", default_volume_role));
  }
  auto remaining = ask_obstacles(project, part, moved);
  if (!remaining)
    return remaining.error();
  for (const auto& sample : moved)
    if (!has_refusal(*remaining, sample["id"].text()))
      project.apps_needing_volumes.insert(sample["id"].text());
  std::erase_if(obstacles, [&](const json_value& obstacle) {
    return project.apps_needing_volumes.contains(obstacle["id"].text());
  });
  return {};
}

/// The agents of a cluster that has just started may lack the network briefly.
result<json_array> obstacles_of_part(deployed_project& project,
                                     const site_objects& wanted,
                                     const json_value& part,
                                     const std::set<std::string>& changed,
                                     const site_plan& plan) {
  json_array samples;
  std::set<std::string> joining;
  for (const auto& sample : part["samples"].items()) {
    if (!changed.contains(sample["id"].text()))
      continue;
    samples.push_back(
      without_planned_parts(sample, plan, project.expected_secrets));
    if (std::ranges::count(sample["demand"]["needs"]["networks"].items(),
                           "cluster", &json_value::text)
        > 0)
      joining.insert(sample["id"].text());
  }
  auto found = ask_obstacles(project, part, samples);
  if (auto failed = found
                      ? defer_refusals(project, wanted, part, samples, *found)
                      : found.error())
    return failed;
  for (const auto& obstacle : *found)
    project.awaits_agent |= !project.is_forced
                            && obstacle["code"].text() == codes::unmet_needs
                            && joining.contains(obstacle["id"].text());
  return found;
}

bool is_network_off(const site_access& masters) {
  session::ToolRequest request;
  request.set_get_network("");
  auto answer = masters.ask(request);
  network::Overview seen;
  return answer && seen.ParseFromString(answer->network())
         && !seen.has_settings();
}

json_array claimed_ports(const site_object& object, uint32_t http_port) {
  return object.fields["acl"].text() == catch_all_acl
           ? json_array(1, http_port)
           : named_service_ports({object});
}

} // namespace

status add_launch_obstacles(deployed_project& project,
                            const site_objects& wanted, site_plan& plan) {
  auto& messages = project.is_forced ? plan.warnings : plan.errors;
  auto joins_network = [](const site_object& one) {
    return one.fields["network"].text() == "cluster";
  };
  if (!plan.changes.empty() && std::ranges::any_of(wanted, joins_network)
      && is_network_off(project.cluster)) {
    messages.emplace_back("services need the cluster network: run `agora "
                          "network enable`, or start `agorad local` as root");
    return {};
  }
  std::set<std::string> changed;
  for (const auto& change : plan.changes)
    changed.insert(change["id"].text());
  std::map<std::string, std::vector<std::string>> ids_by_obstacle;
  for (const auto& part : plan.growth) {
    auto found = obstacles_of_part(project, wanted, part, changed, plan);
    if (!found)
      return found.error();
    for (const auto& one : *found) {
      const auto& code = one["code"].text();
      auto text = one["message"].text();
      if (code == codes::no_agent || code == codes::unmet_needs)
        text += "; see `agora agents` and `agora doctor`, or use --force to "
                "wait for such an agent";
      if (code == codes::no_repository)
        plan.warnings.push_back(join_words({one["id"].text(), text}));
      else
        ids_by_obstacle[text].push_back(one["id"].text());
    }
  }
  // A smoke test of this project would pass against the domain's owner.
  for (const auto& warning : plan.api_warnings)
    if (warning.code == codes::domain_taken && !project.is_forced
        && std::erase(plan.warnings, warning.text) > 0)
      plan.errors.push_back(
        warning.text + "; choose another, or use --force to wait for it");
  for (const auto& [obstacle, ids] : ids_by_obstacle)
    messages.push_back(join_words(ids, ", ") + " " + obstacle);
  return {};
}

void add_port_conflicts(const deployed_project& project,
                        const site_objects& wanted,
                        std::vector<std::string>& errors) {
  std::map<std::string, std::string> owners;
  for (const auto& old : project.present)
    if (std::ranges::none_of(wanted, [&](const site_object& one) {
          return one.id == old.id && one.kind == old.kind;
        }))
      for (const auto& port : claimed_ports(old, project.options.http_port))
        owners[to_json(port)] = old.id;
  for (const auto& one : wanted)
    for (const auto& port : claimed_ports(one, project.options.http_port))
      if (auto found = owners.find(to_json(port)); found != owners.end())
        errors.push_back(one.message(
          "port " + found->first + " already leads to " + found->second
          + (found->second.starts_with(project.group + "/")
               ? "; if that was renamed, use --remove-orphans"
               : "; remove that, publish another port, or use "
                 "x-agora.domains")));
}

} // namespace agora::compose
