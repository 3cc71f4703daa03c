// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/compose_translation.hpp"

#include "actors/frameworks/job/model/job_codec.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/projects/compose/translation/drafts.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/calendar/time_zone.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

void add_agora_keys(translator::service_draft& draft) {
  auto own = draft["x-agora"];
  if (own.is_null())
    return;
  if (!own.is<json_object>() || !own["id"].is_null()
      || !own["tenant"].is_null())
    return draft.refuse("x-agora", "must be a map without id and tenant",
                        "use the service's name and --tenant");
  for (const auto& [key, value] : own.members())
    if (key == "dockerRules" && !value.is<json_object>())
      return draft.refuse("x-agora.dockerRules",
                          "the rules hold for a whole project",
                          "use `up --docker-rules`, or --docker-rules=false");
  if (own["kind"].text() == (draft.is_job ? "job" : "app"))
    own.take("kind");
  // Each first key replaces the second, where other lists grow.
  for (auto [given, replaced] : {std::pair{"allow", "allow"},
                                 {"args", "args"},
                                 {"cmd", "args"},
                                 {"health", "healthChecks"},
                                 {"healthChecks", "healthChecks"}})
    if (!own[given].is_null())
      draft.fields.take(replaced);
  translator::merge_into(draft.fields, own);
}

/// With TZ, "0 9 * * *" means 09:00 in the time zone of the service.
void add_schedule_zone(translator::service_draft& draft) {
  auto schedule = draft.fields["schedule"];
  auto zone = draft.fields["env"]["TZ"].text();
  zone.erase(0, zone.starts_with(':') ? 1 : 0);
  if (schedule.is<std::string>() && !schedule.text().starts_with('R'))
    schedule = json_object{{"cron", schedule}};
  if (schedule["cron"].is_null() || !schedule["timezone"].is_null()
      || zone.empty() || zone == "UTC" || zone == "Etc/UTC")
    return;
  if (time_zone::find(zone))
    draft.fields.set("schedule", schedule.set("timezone", zone));
  else
    draft.differs("x-agora.schedule",
                  "it is in UTC, since TZ is no known name of a time zone",
                  "write {cron: ..., timezone: Europe/Berlin}");
}

void let_configuration_roll(translator::service_draft& draft) {
  if (!draft.is_job && draft.fields["upgradeStrategy"].is_null())
    for (const auto& mount :
         json_array(draft.fields["container"]["volumes"].items()))
      if (!mount["copy"].is_null())
        return draft.put("dockerRules.rollsUntilWritten", true);
}

void validate_draft(translator::service_draft& draft) {
  service::findings found;
  found.refuses_unknown_keys = true;
  auto definition = draft.fields;
  definition.set("id", draft.id);
  if (draft.is_job)
    jobs::read_job(std::move(definition), "", found);
  else
    service::read_app(std::move(definition), "/", nullptr, false, "", found);
  const std::string kind = draft.is_job ? "job" : "app";
  for (const auto& error : found.errors)
    draft.refuse(draft["x-agora"].is_null() ? "" : "x-agora",
                 "its " + kind + " is invalid: " + error.path + ": "
                   + error.text,
                 "see the reference of " + kind + " definitions");
}

} // namespace

bool translation::needs_decision() const {
  return std::ranges::any_of(findings, &finding::needs_decision);
}

std::string group_of(const std::string& project_name) {
  return "/" + id_segment(project_name);
}

translation translate(model project, const translation_options& options) {
  if (options.docker_rules)
    translator::turn_volumes_into_binds(project);
  translation site;
  site.group = group_of(project.project["name"].text());
  translator::take_operated_services(project, options, site);
  translator::project_draft all{project, options, std::move(site)};
  if (options.docker_rules)
    plan_binds(all);
  for (const auto& [name, source] : all["services"].members()) {
    translator::service_draft draft{all, name, source};
    add_process(draft);
    add_scheduling(draft);
    add_network(draft);
    add_mounts(draft);
    add_agora_keys(draft);
    add_schedule_zone(draft);
    if (options.docker_rules) {
      add_image_volumes(draft);
      let_configuration_roll(draft);
    }
    validate_draft(draft);
    all.out.objects.push_back({draft.is_job ? "job" : "app", draft.id,
                               std::move(draft.fields), options.tenant,
                               project.place_of(draft.path_of("")), true});
  }
  report_other_keys(all);
  translator::report_unused_databases(all.out);
  return std::move(all.out);
}

std::string findings_text(std::vector<finding> findings) {
  std::ranges::stable_sort(findings, {}, &finding::rank);
  std::map<std::string, size_t> counts;
  for (const auto& one : findings)
    ++counts[one.reason];
  std::string text;
  for (auto is_decision : {false, true})
    for (const auto& one : findings) {
      if (one.needs_decision != is_decision || counts[one.reason] == 0)
        continue;
      // Each decision is shown, since each needs an edit.
      auto more = is_decision ? 0 : std::exchange(counts[one.reason], 0) - 1;
      text += printable(
        (is_decision ? "decide: " : "differs: ") + one.place + ": " + one.key
        + (more > 0 ? " and " + std::to_string(more) + " more" : "") + ": "
        + one.reason + "; " + one.alternative);
      text += '\n';
    }
  return text;
}

json_value findings_json(const std::vector<finding>& findings) {
  return to_json_array(findings, [](const finding& one) {
    return json_object{
      {"place", one.place},
      {"key", one.key},
      {"reason", one.reason},
      {"alternative", one.alternative},
      {"needsDecision", one.needs_decision},
      {"severity", std::array{"data", "behaviour", "harmless"}.at(
                     static_cast<size_t>(one.rank))}};
  });
}

} // namespace agora::compose
