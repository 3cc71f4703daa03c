// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/metronome/metronome_codec.hpp"

#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/job/model/job_id.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>
#include <cmath>

namespace agora::jobs {

namespace {

constexpr key_pair first_metronome_keys[]
  = {{"/description", "/description"},
     {"/labels", "/labels"},
     {"/run/cpus", "/cpus"},
     {"/run/mem", "/mem"},
     {"/run/disk", "/disk"},
     {"/run/cmd", "/cmd"},
     {"/run/user", "/user"},
     {"/run/env", "/env"},
     {"/run/artifacts", "/fetch"},
     {"/run/volumes", "/container/volumes"},
     {"/run/maxLaunchDelay", "/maxLaunchDelaySeconds"}};
constexpr key_pair optional_metronome_keys[]
  = {{"/run/args", "/args"},
     {"/run/gpus", "/gpus"},
     {"/run/secrets", "/secrets"},
     {"/run/networks", "/networks"},
     {"/run/taskKillGracePeriodSeconds", "/taskKillGracePeriodSeconds"}};
constexpr key_pair metronome_docker_keys[]
  = {{"/run/docker/image", "/container/docker/image"},
     {"/run/docker/forcePullImage", "/container/docker/forcePullImage"},
     {"/run/docker/privileged", "/container/docker/privileged"},
     {"/run/docker/parameters", "/container/docker/parameters"}};
constexpr key_pair metronome_ucr_keys[]
  = {{"/run/ucr/image/id", "/container/docker/image"},
     {"/run/ucr/image/forcePull", "/container/docker/forcePullImage"}};
constexpr key_pair metronome_schedule_keys[]
  = {{"/cron", "/schedule/cron"},
     {"/timezone", "/schedule/timezone"},
     {"/startingDeadlineSeconds", "/schedule/startingDeadline"}};
constexpr auto metronome_deadline_key = "/run/restart/activeDeadlineSeconds";

std::string checked_metronome_id(std::string id, const std::string& path,
                                 findings& found) {
  const auto parts = split_words(id, ".");
  const auto has_outer_dash = [](const std::string& part) {
    return part.starts_with('-') || part.ends_with('-');
  };
  found.require(is_token(id, ".-", job_id_bytes) && ascii_lower(id) == id
                  && join_words(parts, ".") == id
                  && std::ranges::none_of(parts, has_outer_dash),
                path,
                "must be names of lower-case letters, digits and inner dashes, "
                "joined by dots");
  return id;
}

/// @param path Of the schedule in the foreign definition.
void read_metronome_schedule(job_translation& job, const std::string& path) {
  job.put(
    "/origin/fields/schedule",
    checked_metronome_id(job.take_text(path + "/id"), path + "/id", job.found));
  job.put("/schedule",
          json_object{{"dialect", "metronome"}, {"startingDeadline", 900}});
  job.put("/schedule/cron", "", path + "/cron");
  for (const auto& key : metronome_schedule_keys)
    job.put(key.native, job.take(path + key.foreign), path + key.foreign);
  const auto policy = job.take_text(path + "/concurrencyPolicy");
  job.found.require(policy.empty() || policy == "ALLOW" || policy == "FORBID",
                    path + "/concurrencyPolicy", "must be ALLOW or FORBID");
  job.put("/overlap", policy == "FORBID" ? "forbid" : "allow");
  job.put("/suspended", !job.take_flag(path + "/enabled", true));
  job.take(path + "/nextRunAt");
}

void read_metronome_image(job_translation& job, const json_value& run) {
  job.move(metronome_docker_keys);
  if (run["ucr"].is_null())
    return;
  job.found.require(run["docker"].is_null(), "/run/ucr",
                    "cannot be combined with docker");
  job.put("/container/type", "MESOS");
  job.put("/container/docker/image", "", "/run/ucr/image/id");
  job.move(metronome_ucr_keys);
  const auto kind = job.take_text("/run/ucr/image/kind");
  job.found.forbid(!kind.empty() && kind != "docker", "/run/ucr/image/kind",
                   "images other than Docker's");
  if (job.take_flag("/run/ucr/privileged"))
    job.found.warn("/run/ucr/privileged", "has no effect, as in Metronome");
}

void read_metronome_constraints(job_translation& job) {
  const std::string path = "/run/placement/constraints";
  json_array constraints;
  size_t index = 0;
  for (auto& given : job.take_list(path)) {
    const auto place = service::item_path(path, index++);
    auto name = given.take("operator").text();
    // An old client cannot read the newer name.
    if (name == "EQ") {
      job.put("/origin/fields/equals", name);
      name = "IS";
    }
    job.found.require(name == "IS" || name == "LIKE" || name == "UNLIKE",
                      place + "/operator", "must be IS, EQ, LIKE or UNLIKE");
    json_array constraint{given.take("attribute"), name, given.take("value")};
    job.found.require(given.members().empty(), place,
                      "takes only attribute, operator and value");
    if (constraint.back().is_null())
      job.found.warn(place, "has no value and so no effect, as in Metronome");
    else
      constraints.emplace_back(std::move(constraint));
  }
  job.put("/constraints", std::move(constraints), path);
}

void read_metronome_restart(job_translation& job) {
  const auto policy = job.take_text("/run/restart/policy");
  if (policy == "ON_FAILURE")
    job.put("/retries", "unlimited");
  else
    job.found.require(policy.empty() || policy == "NEVER",
                      "/run/restart/policy", "must be NEVER or ON_FAILURE");
  // To Metronome, 0 is a deadline that has passed. To Agora, it is none.
  const auto deadline = job.take(metronome_deadline_key);
  job.put("/retryDeadline",
          service::number_in(deadline) == 0 ? 0.001 : deadline,
          metronome_deadline_key);
}

void read_metronome_parents(job_translation& job) {
  json_array parents;
  for (const auto& parent : job.take_list("/dependencies"))
    parents.emplace_back(from_metronome_id(checked_metronome_id(
      parent["id"].text(),
      service::item_path("/dependencies", parents.size()) + "/id", job.found)));
  if (!parents.empty())
    job.put("/trigger", "latest");
  job.put("/after", std::move(parents), "/dependencies");
}

} // namespace

std::string from_metronome_id(std::string id) {
  std::ranges::replace(id, '.', '/');
  return "/" + id;
}

std::string to_metronome_id(const std::string& id) {
  return join_words(split_words(id, "/"), ".");
}

translated_job read_metronome_job(const json_value& spec, const Job* stored,
                                  bool keeps_schedule, findings& found) {
  // As a member, the one schedule has the path that errors should name.
  auto flat = spec;
  if (!keeps_schedule && !spec["schedules"].items().empty())
    flat.set("schedules(0)", spec["schedules"].items()[0]);
  job_translation job{
    flat,
    kept_keys(stored, {"timeout", "allowFailure", "highPriority",
                       "backoffSeconds", "backoffFactor"}),
    found};
  job.put("/id", from_metronome_id(
                   checked_metronome_id(job.take_text("/id"), "/id", found)));
  job.put("/origin/api", "metronome");
  job.put("/overlap", "allow");
  job.put("/maxLaunchDelaySeconds", 3600);
  // Metronome's schema requires `disk` too, but its manual leaves it out.
  for (const auto& [key, least] : {std::pair{"cpus", 0.01}, {"mem", 32}})
    found.require(service::number_in(spec["run"][key]) >= least,
                  std::string{"/run/"} + key,
                  "must be a number of at least " + to_json(least));
  job.move(first_metronome_keys);
  job.move(optional_metronome_keys);
  read_metronome_image(job, spec["run"]);
  read_metronome_constraints(job);
  read_metronome_restart(job);
  read_metronome_parents(job);
  const auto schedules = job.take_list("/schedules").size();
  found.require(schedules <= 1, "/schedules", "must have at most one item");
  if (keeps_schedule) {
    const auto before = write_job(*stored);
    for (const std::string key : {"schedule", "overlap", "suspended"})
      job.put("/" + key, before[key]);
    job.put("/origin/fields/schedule", before["origin"]["fields"]["schedule"]);
    if (schedules > 0)
      found.warn("/schedules", "has no effect on this route, as in Metronome");
  } else if (schedules > 0) {
    read_metronome_schedule(job, "/schedules(0)");
  }
  for (const auto* embedded : {"/activeRuns", "/history", "/historySummary"})
    job.take(embedded);
  return job.finish(true);
}

Job with_metronome_schedule(const Job& stored, const json_value& spec,
                            findings& found) {
  job_translation job{spec, short_form(stored), found};
  read_metronome_schedule(job, "");
  return job.finish(false).job;
}

Job without_metronome_schedule(Job stored) {
  stored.clear_schedule();
  stored.set_suspended(false);
  stored.set_overlap(Job::ALLOW);
  stored.mutable_origin()->mutable_fields()->erase("schedule");
  return stored;
}

json_value write_metronome_job(const Job& job) {
  json_value spec = json_object{{"id", to_metronome_id(job.id())}};
  const auto brief = short_form(job);
  set_path(spec, "/run/volumes", json_array{});
  copy_to_foreign(write_job(job), first_metronome_keys, spec);
  copy_to_foreign(brief, optional_metronome_keys, spec);
  if (job.task().container().type() == "DOCKER")
    copy_to_foreign(brief, metronome_docker_keys, spec);
  else
    copy_to_foreign(brief, metronome_ucr_keys, spec);
  const auto constraint = [&](const service::Constraint& one) {
    const auto& name = service::Constraint::Operator_Name(one.operator_());
    return json_object{
      {"attribute", one.field_name()},
      {"operator", name == "IS" ? origin_field(job, "equals", name) : name},
      {"value", one.value()}};
  };
  set_path(spec, "/run/placement/constraints",
           to_json_array(job.task().constraints(), constraint));
  set_path(spec, "/run/restart/policy",
           job.retries() > 0 ? "ON_FAILURE" : "NEVER");
  if (job.retry_deadline_seconds() > 0)
    set_path(spec, metronome_deadline_key,
             std::floor(job.retry_deadline_seconds()));
  if (!job.after().empty())
    spec.set("dependencies", to_json_array(job.after(), [](const auto& id) {
               return json_object{{"id", to_metronome_id(id)}};
             }));
  return spec;
}

json_value write_metronome_schedule(const Job& job) {
  const auto& times = job.schedule();
  if (!times.has_cron())
    return {};
  return json_object{
    {"id", origin_field(job, "schedule", "default")},
    {"cron", times.cron()},
    {"timezone", times.timezone().empty() ? "UTC" : times.timezone()},
    {"startingDeadlineSeconds", std::ceil(times.starting_deadline_seconds())},
    {"concurrencyPolicy", job.overlap() == Job::ALLOW ? "ALLOW" : "FORBID"},
    {"enabled", !job.suspended()}};
}

} // namespace agora::jobs
