// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/doctor/bundle_writer.hpp"

#include "actors/doctor/checks.hpp"
#include "actors/doctor/redaction.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/commands/doctor/scheduler_access.hpp"

#include <algorithm>
#include <set>

namespace agora::doctor {

namespace {

struct bundle_filler {
  const tool_settings& tool;
  const survey& cluster;
  Snapshot& seen;

  void omit(const std::string& part, const std::string& why) const {
    add_unchecked(*seen.mutable_diagnosis(), part, why);
    report(fail(errc::conflict, "the bundle lacks the " + part + ": " + why));
  }

  Snapshot::Log& new_log(const std::string& subject) const {
    auto& log = *seen.add_logs();
    log.set_subject(subject);
    return log;
  }

  void add_lists() const {
    session::ToolRequest request;
    request.mutable_get_tasks()->set_ended(true);
    for (const auto& one : seen.frameworks().frameworks())
      if (one.has_lineage() && one.lineage().path() == tool.tenant)
        request.mutable_get_tasks()->set_within_role(
          one.lineage().declaration().role());
    if (auto got = cluster.ask(request))
      seen.mutable_tasks()->Swap(got->mutable_tasks());
    else
      omit("tasks", text_of(got.error()));
    if (!tool.tenant.empty())
      return;
    request.mutable_get_roles();
    if (auto got = cluster.ask(request))
      seen.mutable_roles()->Swap(got->mutable_roles());
    else
      omit("roles", text_of(got.error()));
  }

  /// Each is asked directly, because its log matters most when it is cut off.
  void add_master_logs() const {
    std::vector<node_address> addresses;
    std::vector<std::string> names;
    for (const auto& one : seen.masters().masters())
      if (auto address = parse_address(one.address())) {
        addresses.push_back(*address);
        names.push_back(subject_of(one));
      }
    Query query;
    query.set_own_log(true);
    session::ToolRequest request;
    request.set_may_be_old(true);
    request.set_get_node_reports(query.SerializeAsString());
    auto answers = cluster_client::ask_each(addresses, request, tool.timeout);
    for (size_t i = 0; i < answers.size(); ++i) {
      if (Reports got;
          answers[i] && got.ParseFromString(answers[i]->node_reports()))
        *new_log(names[i]).mutable_log() = got.log();
      else
        omit("log of " + names[i],
             answers[i] ? "it is malformed" : text_of(answers[i].error()));
    }
  }

  /// Those with findings come first.
  std::vector<const session::AgentSummary*> choose_agents() const {
    std::set<std::string> named;
    for (const auto& one : seen.diagnosis().findings())
      named.insert(one.subject());
    std::vector<const session::AgentSummary*> chosen;
    for (const auto& one : seen.agents().agents())
      if (one.state() == "attached" && !seen.is_old())
        chosen.push_back(&one);
    std::stable_partition(chosen.begin(), chosen.end(), [&](const auto* one) {
      return named.contains(subject_of(*one));
    });
    chosen.resize(std::min<size_t>(chosen.size(), Query::AGENT_LOGS_LIMIT));
    return chosen;
  }

  void add_agent_logs() const {
    auto chosen = choose_agents();
    if (chosen.empty())
      return;
    Query query;
    for (const auto* one : chosen)
      query.add_agent_logs(one->info().id().value());
    auto got = cluster.reports(query);
    if (!got)
      return omit("logs of agents", text_of(got.error()));
    for (const auto* one : chosen) {
      const auto& theirs = (*got->mutable_agents())[one->info().id().value()];
      if (theirs.has_clock_ns())
        *new_log(subject_of(*one)).mutable_log() = theirs.log();
      else
        omit("log of " + subject_of(*one), "it has not answered");
    }
  }

  void add_scheduler_logs() const {
    for (const auto& [framework, body] :
         ask_schedulers(tool, seen, "/agora/doctor/log"))
      if (auto bad
          = body ? from_json(to_json(*body), new_log(subject_of(*framework)))
                 : body.error())
        omit("log of " + subject_of(*framework), text_of(bad));
  }
};

} // namespace

status write_bundle(const tool_settings& tool, const survey& cluster,
                    Snapshot seen, const std::string& file) {
  seen.set_software("agora " AGORA_VERSION);
  const bundle_filler filler{tool, cluster, seen};
  if (seen.has_frameworks())
    filler.add_lists();
  filler.add_master_logs();
  filler.add_agent_logs();
  filler.add_scheduler_logs();
  redact(seen);
  return write_private_file(file, to_json_answer(seen) + "\n");
}

} // namespace agora::doctor
