// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/findings.hpp"

#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <vector>

namespace agora::doctor {

void add_finding(Diagnosis& to, Finding::Severity severity,
                 std::string_view check, const std::string& subject,
                 const std::string& problem, const std::string& remedy) {
  auto text = [](std::string_view raw) {
    constexpr size_t text_bytes = 1000;
    return printable(raw.substr(0, text_bytes));
  };
  auto& one = *to.add_findings();
  one.set_severity(severity);
  one.set_check(text(check));
  one.set_subject(text(subject));
  one.set_problem(text(problem));
  one.set_remedy(text(remedy));
}

void add_unchecked(Diagnosis& to, const std::string& subject,
                   const std::string& why) {
  add_finding(to, Finding::UNCHECKED, "survey", subject, why,
              "Run `agora doctor` again once it answers.");
}

bool add_stuck_actors(
  Diagnosis& to, const std::string& subject,
  const google::protobuf::RepeatedPtrField<ActorLoad>& actors) {
  auto before = to.findings_size();
  for (const auto& actor : actors)
    if (actor.has_stuck_ns())
      add_finding(
        to, Finding::CRITICAL, "actor", subject,
        "its actor \"" + actor.name() + "\" has been stuck for "
          + rough_duration(std::chrono::nanoseconds{actor.stuck_ns()}),
        "Check its disks, and that its log can be written. Keep the "
        "output of `agora runtime`, and restart it.");
  return to.findings_size() > before;
}

void rank_findings(Diagnosis& diagnosis, size_t limit) {
  std::map<std::tuple<int, ptrdiff_t, std::string>, std::vector<Finding>>
    groups;
  for (const auto& one : diagnosis.findings()) {
    auto place
      = std::ranges::find(check_names, one.check()) - check_names.begin();
    groups[{-one.severity(), place, one.check()}].push_back(one);
  }
  diagnosis.clear_findings();
  for (const auto& [rank, group] : groups) {
    for (size_t i = 0; i < std::min(limit, group.size()); ++i)
      *diagnosis.add_findings() = group[i];
    if (group.size() > limit)
      add_finding(diagnosis, group[0].severity(), group[0].check(), "others",
                  std::to_string(group.size() - limit) + " more of this kind",
                  "Fix those above, and run `agora doctor` again.");
  }
}

std::string rough_duration(std::chrono::nanoseconds value) {
  auto seconds = std::chrono::round<std::chrono::seconds>(value).count();
  for (auto [unit, name] :
       {std::pair{86'400L, " days"}, {3600L, " hours"}, {60L, " minutes"}})
    if (seconds >= 2 * unit)
      return std::to_string((seconds + unit / 2) / unit) + name;
  return std::to_string(seconds) + (seconds == 1 ? " second" : " seconds");
}

} // namespace agora::doctor
