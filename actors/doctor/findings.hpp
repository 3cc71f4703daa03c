// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/doctor/reports.pb.h"

#include <array>
#include <chrono>
#include <string>
#include <string_view>

namespace agora::doctor {

/// Scripts and `--ignore` use these. Findings of one severity are shown in this
/// order, which puts causes before their effects.
inline constexpr auto check_names = std::to_array<std::string_view>(
  {"actor",      "leader",      "quorum",      "divergence",   "lag",
   "disk",       "certificate", "clock",       "restore",      "zookeeper",
   "agent",      "volume-data", "volume-size", "image-volume", "firewall",
   "network",    "scheduler",   "crash-loop",  "tasks",        "primary",
   "owner",      "answers",     "balancers",   "forwarding",   "instances",
   "deployment", "release",     "job",         "https",        "backup",
   "history",    "capacity",    "zone",        "standby",      "spread",
   "versions",   "rotation",    "notify",      "log-shipping", "volume-backup",
   "survey"});

void add_finding(Diagnosis& to, Finding::Severity severity,
                 std::string_view check, const std::string& subject,
                 const std::string& problem, const std::string& remedy);

/// Says that `subject` could not be read.
void add_unchecked(Diagnosis& to, const std::string& subject,
                   const std::string& why);

/// Names the stuck ones among the actors of the node `subject`.
/// @returns whether there is one.
bool add_stuck_actors(
  Diagnosis& to, const std::string& subject,
  const google::protobuf::RepeatedPtrField<ActorLoad>& actors);

/// Sorts them, worst first. Of each check and severity it keeps `limit`, and
/// counts the others in one more finding.
void rank_findings(Diagnosis& diagnosis, size_t limit = 100);

/// In the largest unit of which there are two, as in "90 minutes".
std::string rough_duration(std::chrono::nanoseconds value);

} // namespace agora::doctor
