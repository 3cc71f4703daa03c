// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/survey.hpp"

#include "actors/doctor/findings.hpp"
#include "actors/doctor/network_checks.hpp"
#include "actors/doctor/task_checks.hpp"
#include "actors/notify/requests.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/contract/task_names.hpp"

#include "agora/https/certificates.pb.h"

#include <algorithm>
#include <thread>
#include <vector>

namespace agora::doctor {

namespace {

using session::ToolRequest;
using session::ToolResponse;

constexpr int pauses_limit = 30;

/// Merges all pages of a list.
/// @param page Lies within `request`.
result<ToolResponse> read_pages(const survey& from, const ToolRequest& request,
                                session::Page& page) {
  // Small pages, so that launches pass between them.
  page.set_limit(250);
  ToolResponse all;
  do {
    auto one = from.ask(request);
    if (!one)
      return one;
    all.MergeFrom(*one);
    page.set_after(one->has_agents()    ? one->agents().next()
                   : one->has_volumes() ? one->volumes().next()
                                        : one->frameworks().next());
  } while (!page.after().empty());
  return all;
}

/// Lag is measured in time: a busy cluster always has entries in flight, and in
/// an idle one, a master whose disk hangs lacks only a few.
void read_masters(const survey& from, Snapshot& seen) {
  ToolRequest request;
  request.mutable_get_masters();
  auto lags = [&](const session::MasterEntry& one) {
    return one.connected() && one.has_match_index()
           && one.match_index() < seen.awaited_index();
  };
  for (int pauses = 0; pauses <= pauses_limit; ++pauses) {
    auto answer = from.ask(request);
    if (!answer)
      return add_unchecked(*seen.mutable_diagnosis(), "masters",
                           text_of(answer.error()));
    *seen.mutable_masters() = answer->masters();
    if (pauses == 0)
      seen.set_awaited_index(seen.masters().commit_index());
    if (std::ranges::none_of(seen.masters().masters(), lags))
      return;
    std::this_thread::sleep_for(from.pause);
  }
}

result<Reports> read_report_page(const survey& from, const Query& query) {
  ToolRequest request;
  request.set_get_node_reports(query.SerializeAsString());
  auto answer = from.ask(std::move(request));
  if (!answer)
    return answer.error();
  Reports page;
  if (!page.ParseFromString(answer->node_reports()))
    return fail(errc::malformed_message, "the master's answer is malformed");
  return page;
}

/// Asks the leader of a secure cluster which apps' hosts lack a certificate.
void examine_https(const survey& from, Diagnosis& out) {
  https::Request question;
  question.set_list(true);
  ToolRequest request;
  request.set_https(question.SerializeAsString());
  auto answer = from.ask(std::move(request));
  // Only an administrator may list them.
  if (!answer && code_of(answer.error()) != errc::permission_denied)
    add_unchecked(out, "certificates of apps", text_of(answer.error()));
  https::Response list;
  if (!answer || !list.ParseFromString(answer->https()))
    return;
  if (list.has_problem())
    add_finding(out, Finding::WARNING, "https", "balancers", list.problem(),
                "Run `agorad discovery` with --master, --haproxy and "
                "--https-listen, or `agora certificate disable`.");
  if (const auto& name = list.name(); name.has_problem())
    add_finding(
      out, Finding::WARNING, "https", "name " + name.host(), name.problem(),
      list.enabled()
        ? "The balancers need --master, --haproxy and "
          "--https-listen. Or run `agora name clear`."
        : "Run `agora certificate configure`, or `agora name clear`.");
  for (const auto& one : list.certificates()) {
    if (!one.has_problem())
      continue;
    auto has_expired = one.state() == "missing" && one.has_expires_ns();
    add_finding(
      out, has_expired ? Finding::CRITICAL : Finding::WARNING, "https",
      "host " + one.host(),
      "its certificate is " + (has_expired ? "expired" : one.state()) + ": "
        + one.problem(),
      one.has_next_order_ns()
        ? "Check that the CA reaches the balancers' port 80 by this name, or "
          "the DNS hook. Then run `agora certificate retry`."
        : "Remove the cause, or give the balancers a file in --certificates.");
  }
}

void survey_network(const survey& from, Diagnosis& out) {
  ToolRequest request;
  request.set_get_network("");
  auto answer = from.ask(std::move(request));
  if (!answer)
    return add_unchecked(out, "cluster network", text_of(answer.error()));
  if (network::Overview seen; seen.ParseFromString(answer->network()))
    examine_network(seen, out);
}

void survey_tasks(const survey& from, Diagnosis& out) {
  ToolRequest request;
  auto& query = *request.mutable_get_tasks();
  query.set_name(any_stated_path);
  query.set_ended(true);
  query.set_limit(UINT32_MAX);
  if (auto answer = from.ask(std::move(request)))
    examine_tasks(answer->tasks(),
                  to_nanoseconds(std::chrono::system_clock::now()), out);
  else
    add_unchecked(out, "tasks with paths", text_of(answer.error()));
}

void examine_channels(const survey& from, Diagnosis& out) {
  auto list = notify::ask(from, notify::Request::LIST);
  // A tenant's token may not list the channels of the whole cluster.
  if (!list && code_of(list.error()) != errc::permission_denied)
    add_unchecked(out, "notifications", text_of(list.error()));
  if (!list)
    return;
  for (const auto& one : list->channels())
    if (one.progress().has_error())
      add_finding(out, Finding::WARNING, "notify",
                  "channel " + one.name()
                    + (one.tenant().empty() ? "" : " of " + one.tenant()),
                  "cannot deliver: " + one.progress().error(),
                  "Remove the cause, and run `agora notify test`.");
}

} // namespace

result<Reports> survey::reports(Query query) const {
  Reports all;
  // The pages to read in this round, by their cursors. The first round finds
  // them, and has all agents asked before any is waited for.
  std::vector<std::string> cursors{""};
  for (int round = 0; round <= pauses_limit && !cursors.empty(); ++round) {
    if (round > 0)
      std::this_thread::sleep_for(pause);
    query.set_refresh(round == 0);
    std::vector<std::string> pending;
    for (size_t i = 0; i < cursors.size(); ++i) {
      query.set_after(cursors[i]);
      auto page = read_report_page(*this, query);
      if (!page)
        return page;
      if (page->is_pending() && round < pauses_limit)
        pending.push_back(cursors[i]);
      else
        all.MergeFrom(*page);
      if (round == 0 && page->has_next())
        cursors.push_back(page->next());
    }
    cursors = std::move(pending);
  }
  all.clear_next();
  return all;
}

result<Snapshot> survey::take(bool is_for_tenant) const {
  Snapshot seen;
  auto is_read = [&](const char* part, const result<ToolResponse>& answer) {
    if (!answer)
      add_unchecked(*seen.mutable_diagnosis(), part, text_of(answer.error()));
    else if (answer->has_own_view())
      seen.set_is_old(true);
    return static_cast<bool>(answer);
  };
  ToolRequest request;
  request.mutable_get_status();
  auto cluster = ask(request);
  if (!is_read("status", cluster))
    return cluster.error();
  request.mutable_get_frameworks()->set_without_usage(true);
  if (auto got = read_pages(*this, request,
                            *request.mutable_get_frameworks()->mutable_page());
      is_read("frameworks", got))
    seen.mutable_frameworks()->Swap(got->mutable_frameworks());
  if (cluster->status().has_security() && !seen.is_old())
    examine_https(*this, *seen.mutable_diagnosis());
  if (!seen.is_old()) {
    survey_network(*this, *seen.mutable_diagnosis());
    survey_tasks(*this, *seen.mutable_diagnosis());
    examine_channels(*this, *seen.mutable_diagnosis());
    if (auto got = read_pages(*this, request,
                              *request.mutable_get_volumes()->mutable_page());
        is_read("volumes", got))
      seen.mutable_volumes()->Swap(got->mutable_volumes());
  }
  if (is_for_tenant) {
    add_finding(
      *seen.mutable_diagnosis(), Finding::NOTE, "survey", "masters and agents",
      "they are not checked for a tenant",
      "The cluster's operators can run `agora doctor` for all of it.");
    return seen;
  }
  *seen.mutable_status() = cluster->status();
  read_masters(*this, seen);
  request.mutable_get_agents()->set_detailed(true);
  if (auto got = read_pages(*this, request,
                            *request.mutable_get_agents()->mutable_page());
      is_read("agents", got))
    seen.mutable_agents()->Swap(got->mutable_agents());
  if (auto got = reports({}))
    seen.mutable_reports()->Swap(&*got);
  else
    add_unchecked(*seen.mutable_diagnosis(),
                  "disks, clocks, certificates, backups and standbys",
                  text_of(got.error()));
  request.mutable_get_metrics();
  if (auto got = ask(request); is_read("metrics", got))
    seen.mutable_metrics()->Swap(got->mutable_metrics());
  // The leader was lost meanwhile, so its list of the masters is outdated.
  if (seen.is_old() && !cluster->has_own_view())
    read_masters(*this, seen);
  return seen;
}

} // namespace agora::doctor
