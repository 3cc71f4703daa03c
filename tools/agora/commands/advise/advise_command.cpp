// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/advise/advise_command.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/older_wording.hpp"
#include "runtime/history_report/question.hpp"
#include "runtime/history_report/typed_time.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/client/history_client.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/advise/advice_view.hpp"

#include "agora/service/definitions.pb.h"

#include <algorithm>
#include <iostream>

namespace agora {

namespace {

struct advise_flags {
  std::string since;
  uint32_t min_days = 7;
  bool apply = false;
};

/// The evidence is then mostly of older versions, which may have needed less.
bool has_changed_lately(const json_value& app) {
  using namespace std::chrono;
  auto at
    = service::parse_time(app["versionInfo"]["lastConfigChangeAt"].text());
  return at
         && system_clock::now().time_since_epoch() - milliseconds{*at}
              < days{1};
}

/// Joins one scheduler's definitions with their use in the history.
struct size_survey {
  /// By framework and id: tenants may use the same ids.
  using evidence_map
    = std::map<std::pair<std::string, std::string>, size_evidence>;

  services_client& api;
  cluster_client& cluster;
  const advise_flags& flags;
  history::question period;
  /// An app, a job or a group.
  std::string id;
  std::vector<advice_row> rows = {};

  bool covers(const std::string& other) const {
    return other == id || other.starts_with(service::prefix_of(id));
  }

  bool names_app() const {
    return rows.size() == 1 && rows[0].id == id && !rows[0].is_job;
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
    if (!flags.since.empty() && query.since_ns() < page.begins_ns())
      return fail(errc::invalid_config, "--since: the history begins only at "
                                          + period.time_text(page.begins_ns()));
    for (const auto& row : page.usage())
      if (const auto& name = query.has_job() ? row.job() : row.app();
          covers(name))
        all[{row.framework_id(), name}].add(row);
    return {};
  };
  if (auto failed = read_history_pages(cluster, query, take))
    return failed;
  return all;
}

status size_survey::add_apps() {
  auto listed = api.get("/v2/apps?embed=agora&id=" + percent_encode(id));
  auto info = listed ? api.get("/v2/info") : listed;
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
                    plan_size(app, seen, flags.min_days)});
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
  auto listed = api.get_pages("/agora/job-site?", "objects");
  auto info = listed ? api.get("/agora/jobs?limit=1") : listed;
  if (!info)
    return info.error();
  const service::App defaults;
  for (const auto& job : (*listed)["objects"].items()) {
    const auto& name = job["id"].text();
    auto seen = evidence->find({(*info)["frameworkId"].text(), name});
    if (seen == evidence->end())
      continue;
    json_value fields
      = json_object{{"cpus", defaults.cpus()}, {"mem", defaults.mem()}};
    for (const auto& [key, value] : job["fields"].members())
      fields.set(key, value);
    rows.push_back({name, true, 0, seen->second,
                    plan_size(fields, seen->second, flags.min_days)});
  }
  return {};
}

tool_exit print_advice(const tool_settings& tool,
                       std::vector<advice_row> rows) {
  std::ranges::stable_sort(rows, std::greater{}, [](const advice_row& row) {
    return row.freed().mem;
  });
  if (tool.json())
    return print_json(
      json_object{{"advice", to_json_array(rows, advice_as_json)}});
  return print_text(advice_view(rows, style_of(tool).colour));
}

tool_exit apply_advice(const tool_settings& tool, const app_settings& app,
                       const size_survey& survey) {
  if (!survey.names_app())
    return report(
      fail(errc::invalid_config,
           "--apply needs the id of one app, not of a group or a job"));
  const auto& advice = survey.rows[0].advice;
  json_value size = json_object{};
  if (advice.advised.cpus != advice.present.cpus)
    size.set("cpus", advice.advised.cpus);
  if (advice.advised.mem != advice.present.mem)
    size.set("mem", advice.advised.mem);
  if (size.members().empty() && !advice.has_enough_data)
    return report(fail(errc::conflict, survey.id + ": "
                                         + join_words(advice.notes, "; ")
                                         + "; --min-days accepts fewer"));
  if (size.members().empty()) {
    std::cerr << "nothing to change\n";
    return print_advice(tool, survey.rows);
  }
  auto path = "/agora/size" + percent_encode(survey.id);
  if (auto tried = survey.api.ask("PUT", path + "?dryRun=true", size);
      !tried && older_wording::means(codes::unknown_request, tried.error()))
    return report(fail(errc::version_mismatch,
                       "the scheduler is too old to undo a size; upgrade it"));
  std::cerr << advice_view(survey.rows, false)
            << "If the app has a file, set this there too: " << to_json(size)
            << "\nIn a Compose file: cpus and memory of "
               "deploy.resources.reservations\n";
  return send_change(survey.api, tool, app, "PUT", path, size);
}

tool_exit advise_sizes(const tool_settings& tool, const app_settings& app,
                       const advise_flags& flags) {
  if (flags.min_days == 0 || flags.min_days > 365)
    return report(
      fail(errc::invalid_config, "--min-days must be from 1 to 365"));
  if (!flags.apply
      && (app.wait || app.force || app.dry_run || app.rollback_after))
    return report(
      fail(errc::invalid_config, "the flags of a deployment need --apply"));
  auto id = service::resolve_id(app.id.empty() ? "/" : app.id);
  if (!id)
    return report(
      fail(errc::invalid_config, "ID must be an id such as /shop/web"));
  auto usual = std::to_string(std::max(flags.min_days, 14U)) + "d";
  auto period = history::read_question(
    history::Query::USAGE,
    {{"since", flags.since.empty() ? usual : flags.since},
     {"zone", history::local_zone_name()}},
    style_of(tool).now_ns);
  if (!period)
    return report(fail(errc::invalid_config, text_of(period.error())));
  if (period->query.since_ns() > style_of(tool).now_ns)
    return report(fail(errc::invalid_config, "--since is in the future"));
  services_client api{tool, app.services};
  cluster_client cluster{tool.masters, tool.timeout};
  size_survey survey{api, cluster, flags, *period, *id};
  auto failed = survey.add_apps();
  if (!failed && !survey.names_app())
    failed = survey.add_jobs();
  if (failed)
    return report(failed);
  if (survey.rows.empty() && *id != "/")
    return report(fail(
      errc::not_found,
      *id + " names no app or measured job; `agora advise` lists their ids"));
  return flags.apply ? apply_advice(tool, app, survey)
                     : print_advice(tool, std::move(survey.rows));
}

} // namespace

void add_advise_command(command& line, const tool_settings& tool,
                        app_settings& app) {
  auto flags = std::make_shared<advise_flags>();
  auto& cmd = line.subcommand("advise",
                              "Advises cpus and memory from the measured use.");
  cmd.flags_only();
  cmd.argument("ID", app.id, "an app, a job or a group; by default all", false);
  cmd.option("--since", flags->since,
             "the start of the period; by default 14d");
  cmd.option("--min-days", flags->min_days,
             "on how many days the use must have been measured");
  cmd.flag("--apply", flags->apply,
           "deploy one app's size; a memory kill undoes a smaller one");
  add_change_flags(cmd, app).on_run([&tool, &app, flags] {
    return static_cast<int>(advise_sizes(tool, app, *flags));
  });
}

} // namespace agora
