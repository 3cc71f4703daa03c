// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/operator/node_report_table.hpp"

#include "actors/doctor/node_probe.hpp"
#include "runtime/base/recent_log.hpp"
#include "runtime/contract/markers.hpp"

#include <algorithm>

namespace agora::doctor {

namespace {

constexpr int report_page_agents = 250;
constexpr size_t kept_report_bytes = 4096;
/// An agent that is slow or cut off must not hold up the doctor.
constexpr std::chrono::seconds report_timeout{3};
/// Doctors that run at once share the reports.
constexpr std::chrono::seconds report_reuse{1};

result<Query> parse_report_query(const std::string& bytes) {
  Query query;
  if (!query.ParseFromString(bytes)
      || query.agent_logs_size() > Query::AGENT_LOGS_LIMIT)
    return fail(
      errc::invalid_argument,
      "the query for node reports is malformed, or asks for too many logs");
  return query;
}

Reports reports_of_masters(const master_settings& settings,
                           const Query& query) {
  Reports out;
  if (settings.node_report)
    out.ParseFromString(settings.node_report());
  if (query.own_log())
    for (auto& line : logfmt::recent_lines())
      out.add_log(std::move(line));
  return out;
}

} // namespace

bool asks_for_logs(const std::string& query) {
  auto parsed = parse_report_query(query);
  return parsed && (parsed->own_log() || !parsed->agent_logs().empty());
}

result<std::string> answer_for_masters(const master_settings& settings,
                                       const std::string& query) {
  auto parsed = parse_report_query(query);
  if (!parsed)
    return parsed.error();
  return reports_of_masters(settings, *parsed).SerializeAsString();
}

void node_report_table::add_agent(const agent_id& agent, const Query& query,
                                  Reports& out) {
  auto session = context_.agents.session_of(agent);
  if (!session || !context_.open_sessions.contains(*session))
    return;
  auto [at, is_new] = entries_.try_emplace(*session);
  auto& known = at->second;
  auto wants_log = !query.agent_logs().empty();
  auto is_due
    = is_new || (wants_log && !known.wants_log)
      || (query.refresh() && context_.now - known.asked >= report_reuse);
  if (is_due && !known.is_awaited) {
    known = {context_.now, true, wants_log, {}};
    NodeMessage request;
    request.set_asked_ns(to_nanoseconds(context_.wall));
    request.set_wants_log(wants_log);
    context_.out.to_agent(*session).set_report_node(
      request.SerializeAsString());
  }
  if (known.is_awaited && context_.now - known.asked < report_timeout)
    out.set_is_pending(true);
  auto log
    = std::ranges::find(logs_, *session, &decltype(logs_)::value_type::first);
  auto& report = (*out.mutable_agents())[agent.text()];
  if (!known.is_awaited)
    report.ParseFromString(wants_log && log != logs_.end() ? log->second
                                                           : known.report);
  for (const auto& [root, why] : context_.agents.of(agent).disk_problems)
    report.add_unusable_disks(root);
}

result<std::string> node_report_table::answer(const std::string& query,
                                              const standby_handler& standbys) {
  auto parsed = parse_report_query(query);
  if (!parsed)
    return parsed.error();
  auto out = reports_of_masters(context_.settings, *parsed);
  out.set_cluster_version(context_.state.version());
  for (const auto& id : parsed->agent_logs())
    add_agent(agent_id{id}, *parsed, out);
  if (!parsed->agent_logs().empty())
    return out.SerializeAsString();
  const agent_id after{parsed->after()};
  context_.state.for_each_agent([&](const agent_record& agent) {
    if (after < agent.id)
      add_agent(agent.id, *parsed, out);
    if (out.agents_size() == report_page_agents)
      out.set_next(agent.id.text());
    return !out.has_next();
  });
  if (parsed->after().empty())
    context_.state.for_each_framework([&](const framework_record& one) {
      // A parent restarts its child, and jobs share their services' process.
      if (!one.key.empty() && !one.lineage
          && !one.key.starts_with(job_framework_key(""))
          && standbys.count(one.key) == 0)
        out.add_without_standby(one.id.text());
      return true;
    });
  return out.SerializeAsString();
}

void node_report_table::take(const agent_id& agent,
                             const std::string& message) {
  auto found = entries_.find(context_.agents.session_of(agent).value_or(0));
  if (found == entries_.end()
      || !std::exchange(found->second.is_awaited, false))
    return;
  auto report = read_report(message, to_nanoseconds(context_.wall));
  if (!report)
    return;
  if (found->second.wants_log) {
    logs_.emplace_front(found->first, report->SerializeAsString());
    logs_.resize(std::min<size_t>(logs_.size(), Query::AGENT_LOGS_LIMIT));
  }
  report->clear_log();
  if (report->ByteSizeLong() <= kept_report_bytes)
    found->second.report = report->SerializeAsString();
}

} // namespace agora::doctor
