// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/chronos/chronos_codec.hpp"

#include "actors/frameworks/job/chronos/chronos_schedule.hpp"
#include "actors/frameworks/job/chronos/chronos_task.hpp"
#include "actors/frameworks/job/model/job_id.hpp"
#include "actors/frameworks/job/schedule/iso8601.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

constexpr key_pair chronos_job_keys[]
  = {{"/description", "/description"},   {"/retries", "/retries"},
     {"/disabled", "/suspended"},        {"/softError", "/allowFailure"},
     {"/highPriority", "/highPriority"}, {"/maxCompletionTime", "/timeout"}};
/// These are stored only to be returned.
constexpr const char* chronos_notes[]
  = {"owner", "ownerName", "executorFlags", "taskInfoData"};

/// Java has short names that tzdata lacks.
std::string iana_zone_name(const std::string& name) {
  for (const auto& [java, iana] : {std::pair{"PST", "America/Los_Angeles"},
                                   {"CST", "America/Chicago"},
                                   {"IST", "Asia/Kolkata"},
                                   {"JST", "Asia/Tokyo"}})
    if (name == java)
      return iana;
  return name;
}

void read_chronos_trigger(job_translation& job) {
  const auto repeat = job.take_text("/schedule");
  const auto zone = job.take_text("/scheduleTimeZone");
  const auto epsilon = job.take_text("/epsilon");
  const auto parents = job.take_list("/parents");
  job.put("/after",
          to_json_array(parents,
                        [](const json_value& name) {
                          return from_chronos_name(name.text());
                        }),
          "/parents");
  const auto lateness = parse_iso_period(epsilon);
  if (lateness)
    job.put("/origin/fields/epsilon", epsilon);
  else
    job.found.require(epsilon.empty(), "/epsilon", text_of(lateness.error()));
  if (repeat.empty())
    return;
  job.put("/schedule/repeat",
          zone.empty() ? repeat : without_start_offset(repeat), "/schedule");
  if (!zone.empty())
    job.put("/schedule/timezone", iana_zone_name(zone), "/scheduleTimeZone");
  if (lateness)
    job.put("/schedule/startingDeadline", lateness->nominal().count(),
            "/epsilon");
}

} // namespace

std::string from_chronos_name(std::string name) {
  std::ranges::replace(name, ' ', '_');
  std::ranges::replace(name, '#', '_');
  return "/" + name;
}

std::string chronos_name_of(const Job& job) {
  const auto& name = job.origin().name();
  return from_chronos_name(name) == job.id() ? name : job.id().substr(1);
}

translated_job read_chronos_job(const json_value& spec, const Job* stored,
                                findings& found) {
  job_translation job{spec,
                      kept_keys(stored, {"labels", "secrets", "gpus",
                                         "taskKillGracePeriodSeconds"}),
                      found};
  const auto name = job.take_text("/name");
  found.require(is_token(name, "_-.# ", job_id_bytes), "/name",
                "must consist of letters, digits, spaces and _-.#");
  job.put("/id", from_chronos_name(name), "/name");
  job.put("/origin/api", "chronos");
  if (from_chronos_name(name) != "/" + name)
    job.put("/origin/name", name);
  job.put("/retries", 2);
  job.put("/backoffSeconds", 60);
  job.put("/backoffFactor", 1);
  job.put("/overlap", job.take_flag("/concurrent") ? "allow" : "forbid");
  job.move(chronos_job_keys);
  read_chronos_task(job, spec);
  read_chronos_trigger(job);
  for (const std::string key : chronos_notes)
    if (auto text = job.take_text("/" + key); !text.empty())
      job.put("/origin/fields/" + key, std::move(text), "/" + key);
  for (const std::string key : {"executorFlags", "taskInfoData"})
    if (!spec[key].text().empty())
      found.warn("/" + key, "has no effect without an executor, as in Chronos");
  if (job.take_flag("/dataProcessingJobType"))
    found.warn("/dataProcessingJobType", "processed elements are not counted");
  for (const auto* counter : {"/successCount", "/errorCount", "/lastSuccess",
                              "/lastError", "/errorsSinceLastSuccess"})
    job.take(counter);
  auto read = job.finish(false);
  if (read.job.description().empty())
    read.job.clear_description();
  return read;
}

json_value write_chronos_job(const Job& job) {
  json_value spec = json_object{{"name", chronos_name_of(job)},
                                {"description", ""},
                                {"concurrent", job.overlap() == Job::ALLOW},
                                {"async", false},
                                {"dataProcessingJobType", false}};
  const auto native = write_job(job);
  copy_to_foreign(native, chronos_job_keys, spec);
  // Natively it may be the word "unlimited".
  spec.set("retries", job.retries());
  write_chronos_task(native, spec);
  for (const auto* key : chronos_notes)
    spec.set(key, origin_field(job, key));
  set_path(spec, "/epsilon", native["origin"]["fields"]["epsilon"]);
  return spec;
}

} // namespace agora::jobs
