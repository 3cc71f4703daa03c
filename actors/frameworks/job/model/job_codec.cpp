// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/model/job_codec.hpp"

#include "actors/frameworks/definition/constraint_codec.hpp"
#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/declared_keys.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/definition_defaults.hpp"
#include "actors/frameworks/definition/docker_rules.hpp"
#include "actors/frameworks/definition/network_codec.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/definition/short/short_keys.hpp"
#include "actors/frameworks/definition/short/volumes_key.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/job/model/job_id.hpp"
#include "actors/frameworks/job/model/job_validator.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <utility>

namespace agora::jobs {

namespace {

/// A template whose variable is unset leaves `timeout:`. Taking the default
/// would hide that.
/// @param path Is extended and restored, as copies would take quadratic time.
void refuse_nulls(const json_value& value, std::string& path, findings& found) {
  constexpr size_t shown_bytes = 100;
  if (value.is_null())
    found.require(false, path, "has no value; give it one, or leave it out");
  auto visit = [&](const std::string& step, const json_value& part) {
    refuse_nulls(part, path.append(step), found);
    path.resize(path.size() - step.size());
  };
  size_t index = 0;
  for (const auto& item : value.items())
    visit(service::item_path("", index++), item);
  for (const auto& [key, member] : value.members())
    visit("/" + key.substr(0, shown_bytes), member);
}

void expand_shorthands(json_value& job) {
  if (job["schedule"].is<std::string>()) {
    const auto* key
      = job["schedule"].text().starts_with('R') ? "repeat" : "cron";
    job.set("schedule", json_object{{key, job["schedule"]}});
  }
  if (job["after"].is<std::string>())
    job.set("after", json_array(1, job["after"]));
  if (job["array"].is<double>() || job["array"].is<std::string>())
    job.set("array", json_object{{"count", job["array"]}});
  if (ascii_lower(job["retries"].text()) == "unlimited")
    job.set("retries", unlimited_retries);
}

json_value take_task_keys(json_value& from) {
  json_object task;
  for (const auto* field : service::keys_with<key::job>())
    if (auto value = from.take(field->json_name()); !value.is_null())
      task.emplace_back(field->json_name(), std::move(value));
  return task;
}

/// On a network of its own, an app has one port by default. A job has none.
void default_to_no_ports(json_value& task) {
  auto container = task.take("container");
  if (container.is_null())
    container = json_object{};
  if (container["portMappings"].is_null()
      && service::is_blank(task["portDefinitions"]))
    container.set("portMappings", json_array{});
  task.set("container", std::move(container));
}

void read_task(json_value json, service::App& task, const std::string& path,
               findings& found) {
  service::validate_network_forms(json, path, found);
  default_to_no_ports(json);
  service::normalize_limits(json);
  service::normalize_container(json, path, found);
  service::normalize_constraints(json, path, found);
  service::read_definition(json, task, path, found);
  service::declare_used_secrets(task);
  if (trim_blanks(task.cmd()).empty())
    task.clear_cmd();
  if (task.user().empty())
    task.clear_user();
  if (task.executor().empty())
    task.clear_executor();
  if (!task.preemptible())
    task.clear_preemptible();
  if (task.priority() == 0)
    task.clear_priority();
}

std::string read_job_id(const std::string& id, const std::string& base,
                        const std::string& path, findings& found) {
  auto resolved = resolve_job_id(id, base);
  if (!resolved)
    found.require(false, path,
                  id.empty() ? "is required"
                             : "must be a path of at most "
                                 + std::to_string(job_id_bytes)
                                 + " letters, digits, '_', '-' and '.', not "
                                 + quoted_excerpt(id));
  return resolved.value_or("/");
}

void resolve_job_ids(Job& job, const std::string& path, findings& found) {
  job.set_id(read_job_id(job.id(), "/", path + "/id", found));
  std::set<std::string> seen;
  size_t index = 0;
  for (const auto& given : std::exchange(*job.mutable_after(), {})) {
    auto parent
      = read_job_id(given, service::parent_of(job.id()),
                    service::item_path(path + "/after", index++), found);
    if (seen.insert(parent).second)
      job.add_after(std::move(parent));
  }
  auto group = service::parent_of(job.id());
  const auto jobs_path = path + "/afterJobs";
  for (auto& id : *job.mutable_after_jobs())
    id = read_job_id(id, group, jobs_path, found);
  for (auto& id : *job.mutable_after_apps()) {
    id = service::resolve_id(id, group).value_or("/");
    found.require(id != "/", path + "/afterApps", "must list ids of apps");
  }
}

json_value write_task(const service::App& task) {
  auto json = service::write_definition(task);
  json.set("constraints", service::write_constraints(task.constraints()));
  service::write_container(task, json);
  service::write_limits(json);
  service::write_docker_rules(task, json);
  return json;
}

json_value short_task(const service::App& task) {
  auto full = write_task(task);
  if (task.port_definitions().empty() && !full["container"].is_null()) {
    auto container = full.take("container");
    container.take("portMappings");
    full.set("container", std::move(container));
  }
  json_value defaults = json_object{{"portDefinitions", json_array{}},
                                    {"networks", json_array{}},
                                    {"tty", false}};
  service::add_container_defaults(task, defaults);
  auto brief = service::shortened(full, service::App::descriptor(), defaults);
  // It has dropped the one mapping that is an app's default.
  if (!full["container"]["portMappings"].is_null()
      && brief["container"]["portMappings"].is_null())
    brief.set("container", full["container"]);
  return brief;
}

/// A stored job without `networks` is exported with `network: host`.
Job without_host_network(Job job) {
  if (!service::has_own_network(job.task()))
    job.mutable_task()->clear_networks();
  return job;
}

/// Without those of its task.
json_value write_own_keys(Job job) {
  job.clear_task();
  service::set_defaults(job);
  return service::write_definition(job);
}

json_value with_lower_case(json_value holder,
                           std::initializer_list<const char*> keys) {
  for (const auto* key : keys)
    if (!holder[key].is_null())
      holder.set(key, ascii_lower(holder[key].text()));
  return holder;
}

/// Joins both kinds of keys, and spells their values as the manual does.
json_value joined_keys(json_value own, json_value task) {
  json_object members{{"id", own.take("id")}};
  task = take_task_keys(task);
  members.insert(members.end(), task.members().begin(), task.members().end());
  if (own["retries"].number() == unlimited_retries)
    own.set("retries", "unlimited");
  for (const auto& [key, value] : own.members())
    members.emplace_back(
      key, key == "schedule" || key == "origin"
             ? with_lower_case(value, {"dialect", "catchUp", "api"})
             : value);
  return with_lower_case(std::move(members), {"overlap", "trigger"});
}

} // namespace

bool is_at_most_once_by_default(const Job& job) {
  return job.retries() == 0 && !job.task().preemptible() && !job.has_gang()
         && !job.task().has_backup() && !job.has_origin();
}

Job read_job(json_value definition, const std::string& path, findings& found) {
  Job job;
  if (!found.require(definition.is<json_object>(), path, "must be an object"))
    return job;
  auto errors = found.errors.size();
  auto place = path;
  refuse_nulls(definition, place, found);
  if (auto kind = definition.take("kind"); !kind.is_null())
    found.require(ascii_lower(kind.text()) == "job", path + "/kind",
                  "must be job");
  found.require(definition.take("task").is_null(), path + "/task",
                "unknown key; cmd, cpus and the like are keys of the job");
  found.require(definition.take("allow").is_null(), path + "/allow",
                "is for apps and pods; name the job in theirs");
  expand_shorthands(definition);
  const json_value image = json_object{{"image", definition["image"]}};
  for (const auto* key : service::job_short_keys) {
    const auto given = definition;
    definition.take(key);
    if (auto bad = service::expand_short_key(key, given, definition))
      found.require(false, path + "/" + key, text_of(bad));
  }
  service::apply_default_network(image, definition);
  if (auto bad = service::expand_volumes(json_value{definition},
                                         service::volume_user::job, definition))
    found.require(false, path + "/volumes", text_of(bad));
  definition.take("volumes");
  auto refused_before = std::exchange(found.refuses_unknown_keys, true);
  read_task(take_task_keys(definition), *job.mutable_task(), path, found);
  service::read_definition(definition, job, path, found);
  found.refuses_unknown_keys = refused_before;
  if (definition["atMostOnce"].is_null())
    job.set_at_most_once(is_at_most_once_by_default(job));
  if (!job.once())
    job.clear_once();
  resolve_job_ids(job, path, found);
  // A value that could not be read would be reported again as missing.
  if (found.errors.size() == errors)
    validate_job(job, path, found);
  return job;
}

json_value write_job(const Job& job) {
  return joined_keys(write_own_keys(job), write_task(job.task()));
}

json_value short_form(const Job& job) {
  const json_value defaults
    = json_object{{"atMostOnce", is_at_most_once_by_default(job)}};
  return joined_keys(
    service::shortened(write_own_keys(job), Job::descriptor(), defaults),
    short_task(job.task()));
}

bool is_same_job(const Job& one, const Job& other) {
  // Equivalent() would miss that a limit of 0 differs from none.
  return google::protobuf::util::MessageDifferencer::Equals(one, other)
         || to_json(short_form(without_host_network(one)))
              == to_json(short_form(without_host_network(other)));
}

} // namespace agora::jobs
