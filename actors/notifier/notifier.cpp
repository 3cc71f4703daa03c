// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/notifier/notifier.hpp"

#include "actors/notifier/doctor_source.hpp"
#include "actors/notify/message_planner.hpp"
#include "actors/notify/requests.hpp"
#include "actors/web/destinations.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/stoppable_sleep.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/contract/event_kinds.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/mail_client.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/history/queries.pb.h"

#include <future>

namespace agora::notify {

namespace {

using mesos::master_reader;
using session::FrameworkSummary;
using session::ToolRequest;

constexpr std::chrono::seconds round_interval{1};
constexpr int64_t scheduler_interval_ns = 3 * second_ns / 2;
constexpr int64_t doctor_interval_ns = 30 * second_ns;
constexpr int64_t longest_backoff_ns = 60 * second_ns;
constexpr int64_t event_age_ns = 86'400 * second_ns;
/// Of one source's problems, of its events, and of a page of the history.
constexpr size_t subjects_limit = 5'000;
constexpr int pages_limit = 20;

int64_t wall_ns() {
  return to_nanoseconds(std::chrono::system_clock::now());
}

bool has_finished(const auto& future) {
  return future.valid()
         && future.wait_for(std::chrono::seconds{0})
              == std::future_status::ready;
}

/// A job framework has the id of the service framework beside it. Any other
/// framework keeps its role, so a tenant cannot pass for the cluster's.
source_id source_of(const FrameworkSummary& framework) {
  const auto& name = framework.info().name();
  if (auto base = name.substr(0, name.rfind("-jobs"));
      framework.key() == job_framework_key(base) && name.ends_with("-jobs"))
    return {"", base};
  if (web::serves_apps(framework) && !framework.has_lineage())
    return {"", name};
  return {web::role_of(framework), name.substr(0, name.rfind("._jobs"))};
}

/// The run behind an event, and where to ask about it.
struct failed_run {
  std::string id;
  std::string scheduler_url;
};

/// By the position of their items in a message.
using failed_runs = std::map<size_t, failed_run>;

/// The blocking calls. Each runs on a thread of its own, so that a dead
/// scheduler or receiver delays no other.
struct remote_calls {
  mesos::master_handles node;
  bool is_secure;
  std::stop_token stop;
  std::shared_ptr<doctor_source> doctor = std::make_shared<doctor_source>();

  http_client_options limits() const {
    http_client_options options;
    options.timeout = std::chrono::seconds{10};
    options.body_bytes = size_t{8} << 20;
    options.is_replaced
      = std::bind_front(&std::stop_token::stop_requested, stop);
    return options;
  }

  principal_ptr make_viewer() const {
    auto viewer = std::make_shared<session::Principal>();
    viewer->set_level(session::Principal::VIEWER);
    viewer->set_name("notifier");
    // The ticket stays the same for a while, so the scheduler can cache it.
    constexpr auto period_ns = 600 * second_ns;
    viewer->set_expires_ns((wall_ns() / period_ns + 2) * period_ns);
    return is_secure ? viewer : nullptr;
  }

  /// A scheduler that misuses the ticket can only view its own role.
  std::string ticket_for(const std::string& role) const {
    ToolRequest request;
    request.mutable_check_token()->set_ticket_role(role);
    auto issued = master_reader{node, make_viewer()}.ask(request);
    return issued ? issued->token().token() : "";
  }

  /// Empty if the scheduler must not be asked. Another program may have the
  /// last address of one that is gone.
  std::string url_of(const FrameworkSummary& framework) const {
    const auto& url = framework.info().webui_url();
    auto is_usable = framework.state() == "connected"
                     && (!is_secure || url.starts_with("https://"));
    return is_usable ? url : "";
  }

  /// The history keeps no task's status, so the reason of a failed run comes
  /// from its scheduler. A silent scheduler delays the message only briefly.
  void add_reasons(std::vector<Item>& items, const failed_runs& runs) const {
    constexpr std::chrono::seconds timeout{2};
    constexpr size_t reason_bytes = 600;
    auto deadline = std::chrono::steady_clock::now() + timeout;
    for (const auto& [position, run] : runs) {
      if (std::chrono::steady_clock::now() > deadline)
        return;
      auto& item = items.at(position);
      auto options = with_credentials(
        limits(), is_secure ? ticket_for(item.tenant()) : "");
      options.timeout = timeout;
      options.request_target = "/agora/runs/" + percent_encode(run.id);
      auto got = http_exchange({"GET", run.scheduler_url, {}, {}, {}}, options);
      if (auto body = parse_json(got ? got->body : "");
          body && (*body)["state"].text() == "FAILED")
        item.mutable_reason()->append(
          ": " + valid_utf8((*body)["reason"].text().substr(0, reason_bytes)));
    }
  }

  reading read_scheduler(const FrameworkSummary& framework) const {
    auto id = source_of(framework);
    auto url = url_of(framework);
    reading out{wall_ns(), {}, !url.empty()};
    auto options
      = with_credentials(limits(), is_secure ? ticket_for(id.first) : "");
    auto get = [&](const std::string& path, const char* key) {
      options.request_target = path;
      auto got = out.is_complete
                   ? http_exchange({"GET", url, {}, {}, {}}, options)
                   : result<http_response>{http_response{}};
      auto body = parse_json(got && got->status == 200 ? got->body : "");
      out.is_complete = body && (*body)[key].is<json_array>();
      return body ? std::move(*body) : json_value{};
    };
    auto add
      = [&](const char* type, const json_value& one, const std::string& kind) {
          out.is_complete &= out.items.size() < subjects_limit;
          if (kind != "fine" && out.is_complete)
            out.items.push_back(make_item(id, type + one["id"].text(), kind,
                                          one["health"]["reason"].text()));
        };
    auto apps = get("/agora/health?unhealthy=true", "services");
    for (const auto& app : apps["services"].items())
      if (const auto& state = app["health"]["state"].text(); state == "unknown")
        out.silent.insert("app " + app["id"].text());
      else
        add("app ", app, state);
    std::string after;
    for (int i = 0; i == 0 || (i < pages_limit && !after.empty()); ++i) {
      auto page = get("/agora/jobs?unhealthy=true&limit=1000&after="
                        + percent_encode(after),
                      "jobs");
      // A job that is suspended, or retries a task, needs nobody.
      for (const auto& job : page["jobs"].items())
        if (const auto& state = job["health"]["state"].text();
            state == "overdue" || state == "never fits")
          add("job ", job, state);
        else if (job["lastFailureAt"].text() > job["lastSuccessAt"].text())
          add("job ", job, "job-failed");
      after = page["next"].text();
    }
    if (!out.is_complete)
      out.items.push_back(make_item(id, "scheduler " + id.second, "waiting",
                                    "the health of its work cannot be read"));
    return out;
  }

  reading read_doctor() const {
    master_reader leader{node, make_viewer()};
    return doctor->read(leader, is_secure, stop);
  }

  status send(const Channel& to, const std::string& body) const {
    if (to.format() == "mail")
      return send_mail({to.url(),
                        to.user(),
                        to.password(),
                        to.from(),
                        {to.to().begin(), to.to().end()},
                        body},
                       stop);
    auto options = limits();
    options.until = http_progress::header;
    auto got = http_exchange(
      {"POST", to.url(), {{"Content-Type", "application/json"}}, body, {}},
      options);
    if (got && got->status / 100 != 2)
      return fail(errc::io_failed,
                  "HTTP status " + std::to_string(got->status));
    return got ? status{} : got.error();
  }

  message_origin origin_of(master_reader& leader) const {
    message_origin origin;
    auto all = leader.masters();
    if (!all)
      return origin;
    origin.cluster = all->cluster_id();
    for (const auto& one : all->masters())
      if (one.number() == all->answered_by() && one.has_http_address())
        origin.url
          = (is_secure ? "https://" : "http://") + one.http_address() + "/";
    return origin;
  }

  /// Whether the message was both delivered and recorded.
  bool deliver(Channel channel, message_plan plan,
               const failed_runs& runs) const {
    add_reasons(plan.items, runs);
    master_reader leader{node, nullptr};
    auto bad = send(channel, encode_message(channel, plan.items, wall_ns(),
                                            origin_of(leader)));
    auto& progress = *channel.mutable_progress();
    if (!bad) {
      progress = plan.progress;
      progress.clear_error();
      progress.set_delivered_ns(wall_ns());
      progress.set_deliveries(progress.deliveries() + 1);
    } else if (progress.error() == text_of(bad)
               && progress.tests() == channel.tests()) {
      return false;
    } else {
      progress.set_error(text_of(bad));
      logfmt::warn("notification failed channel={} tenant={} reason={}",
                   channel.name(), channel.tenant(), progress.error());
    }
    progress.set_tests(channel.tests());
    return ask(leader, Request::RECORD, channel) && !bad;
  }
};

/// What a leader keeps between rounds. The next one needs none of it.
struct notifier {
  struct attempt {
    std::future<bool> outcome;
    int64_t backoff_ns = 0;
    int64_t ended_ns = 0;
  };

  remote_calls calls;
  std::map<source_id, source_table> sources = {};
  std::map<source_id, std::future<reading>> reads = {};
  /// By tenant and name.
  std::map<std::pair<std::string, std::string>, attempt> attempts = {};
  int64_t history_ns = 0;

  /// Empty unless `event` tells of a rollback.
  static std::string rollback_kind(const history::Event& event) {
    if (event.action() == events::rollout_started.action
        && std::ranges::count(event.details(), "rollback",
                              &history::Detail::key)
             > 0)
      return "rolled-back";
    if (event.action() != events::rollout_failed.action)
      return {};
    std::string outcome;
    for (const auto& detail : event.details())
      if (detail.key() == "outcome")
        outcome = detail.value();
    if (outcome == codes::rollback_failed)
      return "rollback-failed";
    return outcome == codes::rolled_back ? "rolled-back" : "";
  }

  /// The history has what has happened between two polls, or two leaders.
  std::vector<history::Event> read_events(master_reader& leader) {
    history::Query query;
    query.add_kinds(history::Event::RECORDED);
    query.set_since_ns(history_ns);
    query.set_limit(subjects_limit);
    std::vector<history::Event> found;
    auto newest_ns = history_ns;
    for (int i = 0; i == 0 || (i < pages_limit && !query.after().empty());
         ++i) {
      ToolRequest request;
      request.set_query_history(query.SerializeAsString());
      auto got = leader.ask(request);
      // A period that is too long to search would hide all later events. A
      // history that is only busy gives the same error, so recent ones stay.
      constexpr auto recent_ns = 600 * second_ns;
      if (!got && code_of(got.error()) == errc::limit_reached)
        history_ns
          += std::max<int64_t>(wall_ns() - recent_ns - history_ns, 0) / 4;
      history::Answer page;
      if (!got || !page.ParseFromString(got->history()))
        return {};
      for (const auto& one : page.events()) {
        newest_ns = std::max(newest_ns, one.time_ns());
        if ((one.action() == events::run_failed.action
             && std::ranges::count(one.details(), "temporary",
                                   &history::Detail::key)
                  == 0)
            || !rollback_kind(one).empty())
          found.push_back(one);
      }
      query.set_after(page.next());
    }
    history_ns = newest_ns;
    return {found.rbegin(), found.rend()};
  }

  void take_event(const source_id& id, const history::Event& event) {
    auto item = event.has_job()
                  ? make_item(id, "job " + event.job(), "job-failed",
                              "run " + event.message())
                  : make_item(id, "app " + event.app(), rollback_kind(event),
                              event.message());
    item.set_since_ns(event.time_ns());
    item.set_index(event.index());
    for (const auto& detail : event.details())
      if (detail.key() == "run")
        item.set_run(detail.value());
    auto& known = sources.at(id).events;
    if (known.size() >= subjects_limit)
      known.erase(std::ranges::min_element(known, {}, [](const auto& entry) {
        return entry.second.since_ns();
      }));
    known[item.subject()] = item;
  }

  void poll(const source_id& id, int64_t interval_ns, auto... call) {
    if (!reads.contains(id)
        && std::abs(wall_ns() - sources[id].read_ns) >= interval_ns)
      reads[id] = std::async(std::launch::async, std::move(call)...);
  }

  bool read_sources(master_reader& leader) {
    std::erase_if(reads, [&](auto& entry) {
      if (has_finished(entry.second))
        sources[entry.first].take(reads.at(entry.first).get());
      return !entry.second.valid();
    });
    // Events come first, so that the list has the framework of each.
    auto happened = read_events(leader);
    session::GetFrameworks query;
    query.set_without_usage(true);
    auto all = leader.list(&ToolRequest::mutable_get_frameworks, query,
                           &session::ToolResponse::mutable_frameworks);
    if (!all)
      return false;
    auto before = std::exchange(sources, {});
    sources.try_emplace({}, std::move(before[{}]));
    std::map<std::string, source_id> owners;
    for (const auto& one : all->frameworks()) {
      const auto& id = owners[one.info().id().value()] = source_of(one);
      if (web::serves_apps(one)
          && sources.try_emplace(id, std::move(before[id])).second) {
        sources.at(id).url = calls.url_of(one);
        poll(id, scheduler_interval_ns, &remote_calls::read_scheduler, calls,
             one);
      }
    }
    for (const auto& event : happened)
      if (auto owner = owners.find(event.framework_id());
          owner != owners.end() && sources.contains(owner->second))
        take_event(owner->second, event);
    return true;
  }

  failed_runs runs_in(const message_plan& plan) const {
    failed_runs runs;
    for (size_t i = 0; i < std::min(plan.items.size(), items_limit); ++i)
      if (const auto& item = plan.items[i]; item.has_run())
        if (const auto& url = sources.at({item.tenant(), item.services()}).url;
            !url.empty())
          runs[i] = {item.run(), url};
    return runs;
  }

  void serve(const Channel& channel) {
    if (channel.on().empty() || std::ranges::count(channel.on(), "doctor") > 0)
      poll({}, doctor_interval_ns, &remote_calls::read_doctor, calls);
    auto& last = attempts[{channel.tenant(), channel.name()}];
    if (last.outcome.valid() || channel.has_refusal())
      return;
    message_plan plan{{}, channel.progress()};
    if (channel.tests() != channel.progress().tests())
      plan.items.push_back(make_item({channel.tenant(), ""},
                                     "channel " + channel.name(), "test",
                                     "it works"));
    else if (std::abs(wall_ns() - last.ended_ns) >= last.backoff_ns)
      plan = plan_message(channel, sources, wall_ns());
    if (!plan.items.empty())
      last.outcome = std::async(std::launch::async, &remote_calls::deliver,
                                calls, channel, plan, runs_in(plan));
  }

  /// False if this master does not lead, or there is no channel.
  bool run_round() {
    // Before the channels are read, or a message would be planned twice.
    for (auto& [name, last] : attempts)
      if (has_finished(last.outcome)) {
        last.backoff_ns
          = last.outcome.get()
              ? 0
              : std::clamp(2 * last.backoff_ns, second_ns, longest_backoff_ns);
        last.ended_ns = wall_ns();
      }
    std::erase_if(attempts, [](const auto& entry) {
      return !entry.second.outcome.valid()
             && wall_ns() - entry.second.ended_ns > 2 * longest_backoff_ns;
    });
    master_reader leader{calls.node, nullptr};
    auto list = ask(leader, Request::POLL);
    if (!list || list->channels().empty())
      return false;
    auto told_ns = wall_ns();
    for (const auto& one : list->channels())
      told_ns = std::min(told_ns, one.progress().event_ns());
    history_ns = std::max({history_ns, told_ns, wall_ns() - event_age_ns});
    if (!read_sources(leader))
      return false;
    for (const auto& one : list->channels())
      serve(one);
    return true;
  }
};

} // namespace

std::jthread start_notifier(const mesos::master_handles& node, bool is_secure) {
  return std::jthread{[node, is_secure](const std::stop_token& stop) {
    while (sleep_unless_stopped(stop, round_interval))
      try {
        notifier leading{{node, is_secure, stop}};
        while (leading.run_round()
               && sleep_unless_stopped(stop, round_interval)) {
          // nop
        }
      } catch (const std::system_error& error) {
        logfmt::warn("notifier lacks a thread reason={}", error.what());
      }
  }};
}

} // namespace agora::notify
