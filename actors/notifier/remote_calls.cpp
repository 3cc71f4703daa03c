// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/notifier/remote_calls.hpp"

#include "actors/notifier/doctor_source.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/http/mail_client.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::notify {

namespace {

using mesos::master_reader;
using session::FrameworkSummary;
using session::ToolRequest;

int64_t wall_ns() {
  return to_nanoseconds(std::chrono::system_clock::now());
}

struct remote_calls {
  mesos::master_handles node;
  bool is_secure;
  std::stop_token stop;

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

  /// The history keeps no task's status, so the reason of a failed run comes
  /// from its scheduler. A silent scheduler delays the message only briefly.
  void add_reasons(std::vector<Item>& items,
                   const std::map<size_t, failed_run>& runs) const {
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
    auto url = scheduler_url_of(framework, is_secure);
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
    auto add = [&](const char* type, const json_value& subject,
                   const std::string& kind) {
      out.is_complete &= out.items.size() < subjects_limit;
      if (kind != "fine" && out.is_complete)
        out.items.push_back(make_item(id, type + subject["id"].text(), kind,
                                      subject["health"]["reason"].text()));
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
    for (const auto& master : all->masters())
      if (master.number() == all->answered_by() && master.has_http_address())
        origin.url
          = (is_secure ? "https://" : "http://") + master.http_address() + "/";
    return origin;
  }

  status send_message(const delivery& due) const {
    auto items = due.plan.items;
    add_reasons(items, due.runs);
    master_reader leader{node, nullptr};
    return send(due.channel, encode_message(due.channel, items, wall_ns(),
                                            origin_of(leader)));
  }
};

} // namespace

outside_calls remote_calls_of(const mesos::master_handles& node,
                              bool is_secure) {
  return {
    [=](const FrameworkSummary& framework, const std::stop_token& stop) {
      return remote_calls{node, is_secure, stop}.read_scheduler(framework);
    },
    [=,
     doctor = std::make_shared<doctor_source>()](const std::stop_token& stop) {
      master_reader leader{node,
                           remote_calls{node, is_secure, stop}.make_viewer()};
      return doctor->read(leader, is_secure, stop);
    },
    [=](const delivery& due, const std::stop_token& stop) {
      return remote_calls{node, is_secure, stop}.send_message(due);
    }};
}

} // namespace agora::notify
