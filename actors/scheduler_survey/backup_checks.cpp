// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler_survey/backup_checks.hpp"

#include "actors/doctor/findings.hpp"
#include "actors/doctor/volume_facts.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/job/schedule/schedule.hpp"

namespace agora::doctor {

namespace {

/// Whether a planned backup has not succeeded within its timeout.
bool is_backup_overdue(const json_value& plan, int64_t last_ms,
                       int64_t now_ms) {
  auto zone = time_zone::find(plan["timezone"].text());
  auto times = jobs::schedule::parse_cron(plan["schedule"].text(),
                                          jobs::cron_dialect::vixie,
                                          zone ? *zone : time_zone{});
  if (last_ms == 0)
    last_ms = service::parse_time(plan["since"].text()).value_or(0);
  auto due = times ? times->next_after(last_ms) : std::nullopt;
  return due
         && static_cast<double>(now_ms - *due) / 1000
              > plan["timeoutSeconds"].number();
}

} // namespace

void examine_backups(const session::VolumeList& list, const json_array& users,
                     int64_t now_ms, Diagnosis& out) {
  std::map<std::pair<std::string, std::string>, const json_value*> planned;
  for (const auto& user : users) {
    // Its owner has backups of its own, and reports on them.
    if (!user["owner"].is_null() && user["backup"].is_null())
      continue;
    for (const auto& id : user["volumes"].items())
      planned.try_emplace({user["role"].text(), id.text()}, nullptr);
    for (const auto& id : user["backup"]["volumes"].items())
      planned[{user["role"].text(), id.text()}] = &user;
  }
  for (const auto& one : list.volumes()) {
    const volume_facts facts{one};
    auto found = planned.find({facts.role, facts.id});
    if (found == planned.end())
      continue;
    auto subject = "volume " + facts.id + " of role " + facts.role;
    auto last_ms = one.backed_up_ns() / 1'000'000;
    auto last
      = last_ms == 0
          ? one.is_backup_unknown()
              ? "it has had none since the cluster was restored"
              : "it has had none since it was created"
          : "the last was "
              + rough_duration(std::chrono::milliseconds{now_ms - last_ms})
              + " ago";
    const auto* user = found->second;
    if (user == nullptr)
      add_finding(out, Finding::NOTE, "volume-backup", subject,
                  "no backup is planned; " + last,
                  "Give its app a `backup` with a `schedule`, or its data is "
                  "lost with its disk.");
    else if (is_backup_overdue((*user)["backup"], last_ms, now_ms))
      add_finding(out, Finding::WARNING, "volume-backup", subject,
                  "its backup is overdue; " + last,
                  "`agora volume backup " + (*user)["id"].text()
                    + "` makes one, or says why it fails.");
  }
}

} // namespace agora::doctor
