// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/sizes/size_survey.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/history_report/question.hpp"

#include "agora/service/definitions.pb.h"

#include <algorithm>

namespace agora::planning {

namespace {

/// The evidence is then mostly of older versions, which may have needed less.
bool has_changed_lately(const json_value& app) {
  using namespace std::chrono;
  auto at
    = service::parse_time(app["versionInfo"]["lastConfigChangeAt"].text());
  return at
         && system_clock::now().time_since_epoch() - milliseconds{*at}
              < days{1};
}

result<json_array> read_jobs(const scheduler_link& scheduler) {
  constexpr int pages_limit = 1'000;
  json_array all;
  std::string after;
  for (int pages = 0; pages < pages_limit; ++pages) {
    auto page = scheduler.get("/agora/job-site?limit=1000" + after);
    if (!page)
      return page.error();
    const auto& jobs = (*page)["objects"].items();
    all.insert(all.end(), jobs.begin(), jobs.end());
    if (jobs.empty() || (*page)["next"].text().empty())
      return all;
    after = "&after=" + percent_encode((*page)["next"].text());
  }
  return fail(errc::too_large, "the scheduler lists too many jobs");
}

/// Joins one scheduler's definitions with their use in the history.
struct size_survey {
  /// By framework and id: tenants may use the same ids.
  using evidence_map
    = std::map<std::pair<std::string, std::string>, size_evidence>;

  const cluster_access& cluster;
  const AdviceRequest& asked;
  history::question period;
  /// An app, a job or a group.
  std::string id;
  std::vector<advice_row> rows = {};

  bool covers(const std::string& other) const {
    return other == id || other.starts_with(service::prefix_of(id));
  }

  result<evidence_map> read_evidence(history::Query query);
  status add_apps();
  status add_jobs();
};

result<size_survey::evidence_map>
size_survey::read_evidence(history::Query query) {
  constexpr uint32_t rows_limit = 1'000'000;
  query.set_by(history::Query::APP);
  query.set_period_hours(24);
  query.set_limit(rows_limit);
  evidence_map all;
  auto take = [&](const history::Answer& page) -> status {
    if (!asked.since().empty() && query.since_ns() < page.begins_ns())
      return fail(errc::invalid_config, "since: the history begins only at "
                                          + period.time_text(page.begins_ns()));
    for (const auto& row : page.usage())
      if (const auto& name = query.has_job() ? row.job() : row.app();
          covers(name))
        all[{row.framework_id(), name}].add(row);
    return cluster.check_deadline();
  };
  if (auto failed = read_history_pages(cluster.ask, query, take))
    return failed;
  return all;
}

status size_survey::add_apps() {
  auto listed
    = cluster.apps.get("/v2/apps?embed=agora&id=" + percent_encode(id));
  auto info = listed ? cluster.apps.get("/v2/info") : listed;
  if (!info)
    return info.error();
  const auto& apps = (*listed)["apps"].items();
  auto query = period.query;
  query.set_framework_id((*info)["frameworkId"].text());
  query.set_app(service::prefix_of(id));
  for (const auto& app : apps)
    if (app["id"].text() == id)
      query.set_app(id);
  auto evidence = read_evidence(query);
  if (!evidence)
    return evidence.error();
  for (const auto& app : apps) {
    const auto& name = app["id"].text();
    if (!covers(name))
      continue;
    const auto& seen = (*evidence)[{query.framework_id(), name}];
    const auto* count = app["daemon"].is_true() ? "tasksRunning" : "instances";
    rows.push_back({name, false, app[count].number(), seen,
                    plan_size(app, seen, asked.min_days())});
    if (rows.back().freed().mem > 0 && has_changed_lately(app))
      rows.back().advice.notes.emplace_back("its version is under a day old");
  }
  return {};
}

status size_survey::add_jobs() {
  auto query = period.query;
  query.set_job(id.substr(0, id.rfind('/') + 1));
  auto evidence = read_evidence(query);
  // A cluster without jobs may have no scheduler for them.
  if (!evidence || evidence->empty())
    return evidence ? status{} : evidence.error();
  auto listed = read_jobs(cluster.apps);
  auto info = listed ? cluster.apps.get("/agora/jobs?limit=1") : listed.error();
  if (!info)
    return info.error();
  const service::App defaults;
  for (const auto& job : *listed) {
    const auto& name = job["id"].text();
    auto seen = evidence->find({(*info)["frameworkId"].text(), name});
    if (seen == evidence->end())
      continue;
    json_value fields
      = json_object{{"cpus", defaults.cpus()}, {"mem", defaults.mem()}};
    for (const auto& [key, value] : job["fields"].members())
      fields.set(key, value);
    rows.push_back({name, true, 0, seen->second,
                    plan_size(fields, seen->second, asked.min_days())});
  }
  return {};
}

result<history::question> read_period(const AdviceRequest& asked) {
  auto now_ns = to_nanoseconds(std::chrono::system_clock::now());
  auto usual = std::to_string(std::max(asked.min_days(), 14U)) + "d";
  auto period = history::read_question(
    history::Query::USAGE,
    {{"since", asked.since().empty() ? usual : asked.since()},
     {"zone", asked.time_zone()}},
    now_ns);
  if (!period)
    return fail(errc::invalid_config, text_of(period.error()));
  if (period->query.since_ns() > now_ns)
    return fail(errc::invalid_config, "since: that is in the future");
  return period;
}

void describe_size(const task_size& size, Advice::Size& out) {
  out.set_cpus(size.cpus);
  out.set_mem(size.mem);
}

} // namespace

result<std::vector<advice_row>> advise_sizes(const cluster_access& cluster,
                                             const AdviceRequest& asked) {
  if (asked.min_days() == 0 || asked.min_days() > 365)
    return fail(errc::invalid_config,
                "the minimum of days must be from 1 to 365");
  auto id = absolute_id(asked.id());
  auto period = id ? read_period(asked) : id.error();
  if (!period)
    return period.error();
  size_survey survey{cluster, asked, *period, *id};
  auto failed = survey.add_apps();
  if (!failed && !names_app(survey.rows, *id))
    failed = survey.add_jobs();
  if (failed)
    return failed;
  if (survey.rows.empty() && *id != "/")
    return fail(
      errc::not_found,
      *id + " names no app or measured job; `agora advise` lists their ids");
  std::ranges::stable_sort(survey.rows, std::greater{},
                           [](const advice_row& row) {
                             return row.freed().mem;
                           });
  return std::move(survey.rows);
}

Advice describe_advice(const std::vector<advice_row>& rows) {
  Advice all;
  for (const auto& row : rows) {
    auto& out = *all.add_advice();
    out.set_id(row.id);
    out.set_kind(row.is_job ? "job" : "app");
    out.set_instances(
      static_cast<uint32_t>(std::clamp<double>(row.instances, 0, UINT32_MAX)));
    describe_size(row.advice.present, *out.mutable_reserved());
    describe_size(row.advice.advised, *out.mutable_advised());
    describe_size(row.freed(), *out.mutable_frees());
    out.set_enough_data(row.advice.has_enough_data);
    out.set_days(row.seen.days);
    out.set_peak_mem(row.seen.peak_mem);
    out.set_busy_cpus(row.seen.busy_cpus);
    out.set_memory_kills(row.seen.memory_kills);
    out.mutable_notes()->Add(row.advice.notes.begin(), row.advice.notes.end());
  }
  return all;
}

} // namespace agora::planning
