// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/up_checks.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/commands/app/launch_checks.hpp"
#include "tools/agora/commands/site/site_commands.hpp"
#include "tools/agora/output/work/network_views.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

/// Leaves out new volumes, and the secrets, which the planner has checked.
json_value without_planned_parts(json_value sample, const site_plan& plan) {
  auto volumes = sample["volumes"].items();
  for (const auto& edit : plan.of_masters)
    std::erase_if(volumes, [&](const json_value& id) {
      return id.text() == edit.object.id;
    });
  auto tasks = sample["tasks"].items();
  for (auto& task : tasks) {
    auto container = task.take("container");
    auto mounts = container["volumes"].items();
    std::erase_if(mounts, [](const json_value& mount) {
      return !mount["source"]["secret"].is_null();
    });
    task.set("container", container.set("volumes", std::move(mounts)));
  }
  return sample.set("volumes", std::move(volumes))
    .set("tasks", std::move(tasks));
}

/// The agents of a cluster that has just started may lack the network briefly.
result<json_array> obstacles_of_part(deployed_project& project, json_value part,
                                     const std::set<std::string>& changed,
                                     const site_plan& plan) {
  json_array samples;
  std::set<std::string> joining;
  for (const auto& sample : part["samples"].items()) {
    if (!changed.contains(sample["id"].text()))
      continue;
    samples.push_back(without_planned_parts(sample, plan));
    if (std::ranges::count(sample["demand"]["needs"]["networks"].items(),
                           "cluster", &json_value::text)
        > 0)
      joining.insert(sample["id"].text());
  }
  part.set("samples", std::move(samples));
  auto lacks_network = [&](const json_value& one) {
    return one["code"].text() == codes::unmet_needs
           && joining.contains(one["id"].text());
  };
  auto api = project.cluster.scheduler(project.listing.tenant);
  auto found = obstacles_of(api, part);
  while (found && !project.is_forced
         && std::ranges::any_of(*found, lacks_network)
         && project.cluster.pause_for_startup())
    found = obstacles_of(api, part);
  return found;
}

bool is_network_off(cluster_client& masters) {
  session::ToolRequest request;
  request.set_get_network("");
  auto answer = masters.ask(request);
  network::Overview seen;
  return answer && seen.ParseFromString(answer->network())
         && !seen.has_settings();
}

std::set<std::string> balancer_hosts(const json_value& endpoints) {
  std::set<std::string> hosts;
  for (const auto& one : endpoints["balancers"].items())
    for (const auto& output : one["outputs"].items())
      if (auto url = split_words(one["url"].text(), "/");
          url.size() > 1 && one["connected"].is_true()
          && output["kind"].text() == "haproxy")
        hosts.insert(url[1].substr(0, url[1].rfind(':')));
  return hosts;
}

/// The translation can only assume the port, which is a balancer's setting.
json_value balancer_http_port(const json_value& endpoints, uint32_t assumed) {
  for (const auto& balancer : endpoints["balancers"].items())
    for (const auto& output : balancer["outputs"].items())
      if (balancer["connected"].is_true() && !output["httpPort"].is_null())
        return output["httpPort"];
  return assumed;
}

json_array claimed_ports(const site_object& object, uint32_t http_port) {
  return object.fields["acl"].text() == catch_all_acl
           ? json_array(1, http_port)
           : named_service_ports({object});
}

/// Warns of what balancers report about an app with ports on loopback. Such a
/// port fails no deployment, so nothing else would tell that it is missing.
/// @param has_waited Then the wait has printed these warnings already.
/// @returns whether they report nothing.
bool vouch_for_loopback(const site_object& app, const json_value& endpoints,
                        bool has_waited) {
  if (std::ranges::none_of(app.fields["labels"].members(), [](const auto& one) {
        return one.first.ends_with("_LOOPBACK");
      }))
    return false;
  std::vector<std::string> warnings;
  for (const auto& one : endpoints["services"].items())
    if (one["id"].text() == app.id)
      for (const auto& finding : one["findings"].items())
        warnings.push_back(app.id + ": " + finding.text());
  if (!has_waited)
    print_site_messages("warning: ", warnings);
  return warnings.empty() && !balancer_hosts(endpoints).empty();
}

} // namespace

status add_launch_obstacles(deployed_project& project,
                            const site_objects& wanted, site_plan& plan) {
  auto& masters = project.cluster.masters;
  auto& messages = project.is_forced ? plan.warnings : plan.errors;
  auto joins_network = [](const site_object& one) {
    return one.fields["network"].text() == "cluster";
  };
  if (!plan.changes.empty() && std::ranges::any_of(wanted, joins_network)
      && is_network_off(masters)) {
    messages.emplace_back("services need the cluster network: run `agora "
                          "network enable`, or start `agorad local` as root");
    return {};
  }
  std::set<std::string> changed;
  for (const auto& change : plan.changes)
    changed.insert(change["id"].text());
  std::map<std::string, std::vector<std::string>> ids_by_obstacle;
  for (const auto& part : plan.growth) {
    auto found = obstacles_of_part(project, part, changed, plan);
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

json_array published_ports(const deployed_project& project,
                           const site_objects& wanted) {
  // Unlike the endpoints, it has the ports of apps that have yet to start.
  auto listing = project.cluster.list(project.listing.tenant);
  auto endpoints
    = listing
        ? project.cluster.scheduler(listing->tenant).get("/agora/endpoints")
        : listing.error();
  if (!endpoints)
    return {};
  auto hosts = balancer_hosts(*endpoints);
  if (hosts.empty()) {
    print_site_messages("warning: ",
                        {"no balancer serves the ports yet; use `agorad local "
                         "--balancer` or `agorad discovery --haproxy`"});
    hosts.insert("BALANCER");
  }
  auto health = project.cluster.scheduler(listing->tenant)
                  .get("/agora/health" + percent_encode(project.group));
  std::map<std::string, json_array> urls;
  if (health)
    for (const auto& one : (*health)["services"].items())
      urls[one["id"].text()] = one["urls"].items();
  auto http_port = balancer_http_port(*endpoints, project.options.http_port);
  json_array published;
  for (const auto& one : listing->objects) {
    if (std::ranges::count(wanted, one.id, &site_object::id) == 0)
      continue;
    auto add = [&](const auto& names, const json_value& port) {
      published.emplace_back(json_object{
        {"id", one.id}, {"hosts", to_json_array(names)}, {"port", port}});
    };
    if (one.kind == "rule")
      add(hosts, http_port);
    const auto& labels = one.fields["labels"];
    auto has_loopback
      = vouch_for_loopback(one, *endpoints, project.settings.wait);
    size_t index = 0;
    for (const auto& port : one.fields["container"]["portMappings"].items()) {
      auto prefix = "HAPROXY_" + std::to_string(index++);
      if (const auto& names = labels[prefix + "_VHOST"].text();
          !names.empty()) {
        add(split_words(names, ", "), http_port);
        // Its certificate may still be on its way, but HTTP only redirects.
        if (one.fields["http"]["httpsOnly"].is_true())
          for (const auto& name : split_words(names, ", "))
            if (std::ranges::none_of(urls[one.id], [&](const json_value& url) {
                  return url.text().starts_with("https://" + name);
                }))
              urls[one.id].emplace_back("https://" + name);
        published.back().set("urls", urls[one.id]);
      }
      if (const auto& number = labels[prefix + "_LOOPBACK"].text();
          has_loopback && !number.empty())
        add(std::vector<std::string>{"127.0.0.1"},
            leading_number<uint32_t>(number));
      if (labels[prefix + "_ENABLED"].text() != "true")
        continue;
      const auto& own = labels[prefix + "_PORT"].text();
      add(hosts, own.empty() ? port["servicePort"]
                             : json_value{leading_number<uint32_t>(own)});
      if (port["protocol"].text() == "udp")
        published.back().set("protocol", "udp");
    }
  }
  return published;
}

} // namespace agora::compose
