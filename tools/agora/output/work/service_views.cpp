// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/work/service_views.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/table.hpp"
#include "tools/agora/output/work/health_views.hpp"

#include <algorithm>

namespace agora {

namespace {

std::string cell_text(const json_value& value) {
  return value.is<std::string>() ? value.text() : to_json(value);
}

json_value wanted_instances(const json_value& app) {
  if (app["health"]["asleep"].is_true())
    return json_value{0};
  return app[app["matchingAgents"].is_null() ? "instances" : "matchingAgents"];
}

/// Of an app or a pod.
table_cell service_status(const json_value& service) {
  auto cell = health_cell(service["health"]);
  if (service["health"]["asleep"].is_true())
    cell.text = "asleep";
  if (!service["tasksUnknown"].is_null())
    cell.text += " (" + to_json(service["tasksUnknown"]) + " unknown)";
  return cell;
}

std::string digests_of(const json_value& service) {
  json_array digests;
  for (const auto& entry : service["imageDigests"].members())
    digests.push_back(entry.second);
  return joined_items(digests);
}

std::string status_lines(const json_value& service) {
  const auto& health = service["health"];
  const auto& reason = health["reason"].text();
  return field_line("status", service_status(service).text
                                + (reason.empty() ? "" : ": " + reason))
         + field_line("restarts", health["restarts"].number() > 0
                                    ? to_json(health["restarts"])
                                    : "");
}

table_cell task_health(const json_value& task) {
  const auto& results = task["healthCheckResults"].items();
  if (task["unknown"].is_true())
    return {"unknown", tone::warning};
  if (results.empty())
    return {"-", tone::dim};
  return results.front()["alive"].is_true()
           ? table_cell{"healthy", tone::good}
           : table_cell{"unhealthy", tone::bad};
}

std::string action_target(const json_value& action) {
  return action["app"].text() + action["pod"].text();
}

json_array addresses_of_task(const json_value& task) {
  return to_json_array(task["ipAddresses"].items(), [](const json_value& one) {
    return one["ipAddress"];
  });
}

json_array addresses_of_pod(const json_value& instance) {
  json_array all;
  for (const auto& network : instance["networks"].items())
    for (const auto& address : network["addresses"].items())
      all.push_back(address);
  return all;
}

/// The host, and on named networks the instance's own addresses.
std::string place_text(const json_value& definition, const json_value& host,
                       const json_array& addresses) {
  const auto& networks = definition["networks"].items();
  if (addresses.empty() || networks.empty()
      || networks[0]["mode"].text() != "container")
    return host.text();
  return host.text() + " (" + joined_items(addresses) + ")";
}

/// The host names that an app's or a pod's labels ask the balancers for.
std::string domains_of(const json_value& definition) {
  json_array hosts;
  for (const auto& [key, value] : definition["labels"].members())
    if (key.starts_with("HAPROXY_") && key.ends_with("_VHOST"))
      for (auto& host : split_words(value.text(), ", "))
        hosts.emplace_back(std::move(host));
  return joined_items(hosts);
}

} // namespace

std::string joined_items(const json_value& list, const char* separator) {
  std::string text;
  for (const auto& item : list.items())
    text += (text.empty() ? "" : separator) + cell_text(item);
  return text;
}

std::string field_line(const std::string& name, const std::string& value) {
  constexpr size_t name_width = 14;
  return value.empty() ? ""
                       : name + std::string(name_width - name.size(), ' ')
                           + printable(value) + "\n";
}

std::string apps_view(const json_value& apps, const json_value& pods,
                      const view_style& style) {
  table rows{{{"ID"},
              {"STATUS"},
              {"RUNNING", true},
              {"RESTARTS", true},
              {"HEALTHY", true},
              {"CPUS", true},
              {"MEM", true},
              {"VERSION"}}};
  std::string problems;
  auto note_problem = [&](const json_value& service) {
    const auto& health = service["health"];
    if (const auto& state = health["state"].text();
        state == "failing" || state == "unknown"
        || (state == "deploying" && !health["code"].text().empty()))
      problems
        += printable(health_sentence(service["id"].text(), health)) + "\n";
  };
  std::ranges::for_each(apps.items(), note_problem);
  std::ranges::for_each(pods.items(), note_problem);
  for (const auto& app : apps.items())
    rows.add(
      {app["id"].text(), service_status(app),
       to_json(app["tasksRunning"]) + "/" + to_json(wanted_instances(app)),
       restarts_text(app["health"]),
       app["healthChecks"].items().empty() ? "-" : to_json(app["tasksHealthy"]),
       human_number(app["cpus"].number()), human_mib(app["mem"].number()),
       app["version"].text()});
  for (const auto& pod : pods.items()) {
    const auto& spec = pod["spec"];
    auto stable
      = std::ranges::count_if(pod["instances"].items(), [](const auto& one) {
          return one["status"].text() == "STABLE";
        });
    double cpus = 0;
    double mem = 0;
    for (const auto& container : spec["containers"].items()) {
      cpus += container["resources"]["cpus"].number();
      mem += container["resources"]["mem"].number();
    }
    rows.add(
      {pod["id"].text() + " (pod)", service_status(pod),
       std::to_string(stable) + "/" + to_json(spec["scaling"]["instances"]),
       restarts_text(pod["health"]), "-", human_number(cpus), human_mib(mem),
       spec["version"].text()});
  }
  return rows.empty() ? "no apps\n"
                      : rows.render(style.colour)
                          + (problems.empty() ? "" : "\n") + problems;
}

std::string app_view(const json_value& app, const view_style& style) {
  auto text
    = field_line("app", app["id"].text()) + status_lines(app)
      + field_line("version", app["version"].text())
      + field_line("image", app["container"]["docker"]["image"].text())
      + field_line("digest", digests_of(app))
      + field_line("domains", domains_of(app))
      + field_line("command",
                   app["cmd"].text() + joined_items(app["args"], " "))
      + field_line("instances", to_json(app["tasksRunning"]) + " of "
                                  + to_json(wanted_instances(app)) + " running")
      + field_line("each", "cpus " + human_number(app["cpus"].number())
                             + ", mem " + human_mib(app["mem"].number()))
      + field_line("service ports", joined_items(app["ports"]))
      + field_line("last failure", app["lastTaskFailure"]["message"].text());
  table rows{
    {{"TASK"}, {"STATE"}, {"HEALTH"}, {"HOST"}, {"PORTS"}, {"VERSION"}}};
  auto tasks = app["tasks"].items();
  std::ranges::stable_sort(tasks, {}, [](const json_value& task) {
    return task["number"].number();
  });
  for (const auto& task : tasks)
    rows.add(
      {task["id"].text()
         + (task["number"].is_null() ? ""
                                     : " (" + to_json(task["number"]) + ")"),
       task["state"].text(), task_health(task),
       place_text(app, task["host"], addresses_of_task(task)),
       joined_items(task["ports"]), task["version"].text()});
  return rows.empty() ? text : text + "\n" + rows.render(style.colour);
}

std::string pod_view(const json_value& pod, const view_style& style) {
  json_array images;
  for (const auto& container : pod["spec"]["containers"].items())
    if (const auto& image = container["image"]["id"]; !image.is_null())
      images.push_back(image);
  auto text = field_line("pod", pod["id"].text()) + status_lines(pod)
              + field_line("version", pod["spec"]["version"].text())
              + field_line("images", joined_items(images))
              + field_line("digests", digests_of(pod))
              + field_line("domains", domains_of(pod["spec"]));
  table rows{{{"TASK"}, {"STATE"}, {"HOST"}, {"ENDPOINTS"}}};
  for (const auto& one : pod["instances"].items()) {
    for (const auto& container : one["containers"].items()) {
      auto endpoints = to_json_array(
        container["endpoints"].items(), [](const auto& endpoint) {
          const auto& port = endpoint["allocatedHostPort"];
          return endpoint["name"].text()
                 + (port.is_null() ? "" : ":" + to_json(port));
        });
      rows.add(
        {container["containerId"].text(), container["status"].text(),
         place_text(pod["spec"], one["agentHostname"], addresses_of_pod(one)),
         joined_items(endpoints)});
    }
  }
  return rows.empty() ? text : text + "\n" + rows.render(style.colour);
}

std::string deployments_view(const json_value& deployments,
                             const view_style& style) {
  table rows{{{"ID"}, {"STEP"}, {"STARTED"}, {"ACTION"}, {"OF"}}};
  for (const auto& one : deployments.items())
    for (const auto& action : one["currentActions"].items())
      rows.add({one["id"].text(),
                to_json(one["currentStep"]) + "/" + to_json(one["totalSteps"]),
                one["version"].text(), action["action"].text(),
                action_target(action)});
  return rows.empty() ? "no deployments\n" : rows.render(style.colour);
}

std::string plan_view(const json_value& plan, const view_style& style) {
  table rows{{{"STEP", true}, {"ACTION"}, {"OF"}}};
  size_t number = 0;
  for (const auto& step : plan["steps"].items()) {
    ++number;
    for (const auto& action : step["actions"].items())
      rows.add({std::to_string(number), action["action"].text(),
                action_target(action)});
  }
  return rows.empty() ? "no instance would change\n"
                      : rows.render(style.colour);
}

std::string explanation_view(const json_value& explanation,
                             const view_style& style) {
  const auto& id = explanation["id"].text();
  const auto& summary = explanation["summary"].text();
  auto text
    = printable(summary.starts_with(id + " ") ? summary : id + ": " + summary)
      + "\n";
  if (const auto& health = explanation["health"]; !health.is_null())
    text += "  Health: " + printable(health_text(health)) + "\n";
  for (const auto& reason : explanation["reasons"].items())
    text += "  " + printable(reason.text()) + "\n";
  for (const std::string file : {"stdout", "stderr"}) {
    if (!explanation[file].items().empty())
      text += "  The end of " + file + " of "
              + printable(explanation["suspectTask"].text()) + ":\n";
    for (const auto& line : explanation[file].items())
      text += "    " + printable(line.text()) + "\n";
  }
  if (explanation["health"]["state"].text() == "crashing"
      && !explanation["stderr"].is_null())
    text
      += "  All of its output: `agora logs " + printable(id) + " --previous`\n";
  table rows{{{"AGENT"}, {"HOST"}, {"WHY NOT"}}};
  for (const auto& agent : explanation["agents"].items())
    rows.add({agent["agentId"].text(), agent["host"].text(),
              joined_items(agent["reasons"], "; ")});
  return rows.empty() ? text : text + "\n" + rows.render(style.colour);
}

std::string progress_view(const json_value& deployment) {
  constexpr size_t width = 20;
  auto wanted = deployment["wanted"].number();
  auto available = deployment["available"].number();
  auto outdated = deployment["outdated"].number();
  auto filled
    = static_cast<size_t>(width * available / std::max(wanted + outdated, 1.0));
  auto text = "[" + std::string(filled, '#') + std::string(width - filled, '-')
              + "] " + to_json(available) + "/" + to_json(wanted)
              + " available";
  if (outdated > 0)
    text += ", " + to_json(outdated) + " to stop";
  if (deployment["totalSteps"].number() > 1)
    text += ", step " + to_json(deployment["currentStep"]) + " of "
            + to_json(deployment["totalSteps"]);
  for (const auto* key : {"preparing", "starting"})
    if (const auto& wait = deployment[key].text(); !wait.empty())
      text += "; " + printable(wait);
  return text;
}

std::string event_view(const json_value& event) {
  auto line = event["timestamp"].text() + " " + event["eventType"].text();
  for (const auto* subject :
       {&event["taskId"], &event["instanceId"], &event["appId"],
        &event["groupId"], &event["plan"]["id"], &event["uri"],
        &event["callbackUrl"], &event["remoteAddress"], &event["job"]}) {
    if (!subject->is_null()) {
      line += " " + subject->text();
      break;
    }
  }
  for (const auto* key :
       {"run", "state", "taskStatus", "condition", "alive", "healthy",
        "percent", "from", "to", "message", "reason"})
    if (!event[key].is_null() && !cell_text(event[key]).empty())
      line += std::string{" "} + key + "=" + to_json(event[key]);
  return printable(line) + "\n";
}

} // namespace agora
