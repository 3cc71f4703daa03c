// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/logs/request_reader.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/traffic_counts.hpp"
#include "runtime/http/cluster_request.hpp"
#include "runtime/pattern/line_search.hpp"
#include "tools/agora/client/services_client.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <thread>

namespace agora {

namespace {

constexpr std::chrono::milliseconds request_poll_interval{500};

struct balancer_log {
  std::string name;
  /// With all parameters but `after`.
  std::string url;
  int64_t next = 0;
  bool has_more = true;
  std::deque<json_value> requests = {};
  std::string last_error = {};
};

std::vector<balancer_log> logs_in(const json_value& endpoints,
                                  const std::string& id,
                                  const json_value& filter) {
  auto path
    = "/requests/" + percent_encode(endpoints["framework"].text() + id) + "?";
  for (const auto* key : {"since", "until"})
    if (!filter[key].is_null())
      path += fmt::format("{}={}&", key,
                          std::llround(filter[key].number() * 1000));
  std::vector<balancer_log> logs;
  for (const auto& one : endpoints["balancers"].items())
    if (std::ranges::any_of(one["outputs"].items(),
                            [](const json_value& output) {
                              return is_proxy_kind(output["kind"].text());
                            }))
      logs.push_back({one["name"].text(), one["url"].text() + path});
  return logs;
}

class request_reader {
public:
  request_reader(const tool_settings& tool, services_client& api,
                 std::vector<balancer_log> logs)
    : tool_(tool), api_(api), logs_(std::move(logs)) {
    // nop
  }

  /// The earliest that is unread; null if all balancers are read to their ends.
  json_value take_next() {
    balancer_log* first = nullptr;
    for (auto& log : logs_) {
      while (log.requests.empty() && log.has_more)
        fill(log);
      if (!log.requests.empty()
          && (first == nullptr
              || log.requests[0]["time"].number()
                   < first->requests[0]["time"].number()))
        first = &log;
    }
    if (first == nullptr)
      return {};
    auto one = std::move(first->requests.front());
    first->requests.pop_front();
    return one.set("balancer", first->name);
  }

  void look_again() {
    for (auto& log : logs_)
      log.has_more = true;
  }

  /// A balancer was not read, so requests may be missing.
  [[nodiscard]] bool has_failed() const {
    return has_failed_;
  }

private:
  result<json_value> ask(const balancer_log& log) {
    if (!ticket_) {
      auto issued = api_.viewer_ticket();
      if (!issued)
        return issued.error();
      ticket_ = *issued;
    }
    http_client_options options;
    options.timeout = tool_.timeout;
    auto answer = http_exchange(
      {"GET", log.url + "after=" + std::to_string(log.next), {}, {}, {}},
      with_credentials(options, ticket_));
    auto body = answer ? parse_json(answer->body) : answer.error();
    if (!body || answer->status == 200)
      return body;
    // A ticket lasts an hour.
    if (answer->status == 401)
      ticket_.reset();
    return fail(errc::unreachable, (*body)["message"].text());
  }

  void fill(balancer_log& log) {
    auto page = ask(log);
    log.has_more = page && (*page)["more"].is_true();
    auto error = page ? "" : text_of(page.error());
    if (std::exchange(log.last_error, error) != error && !page)
      report(fail(errc::unreachable, "the requests through balancer " + log.name
                                       + " are missing: " + error));
    has_failed_ |= !page;
    if (!page)
      return;
    log.next = std::llround((*page)["next"].number());
    const auto& requests = (*page)["requests"].items();
    log.requests.assign(requests.begin(), requests.end());
  }

  const tool_settings& tool_;
  services_client& api_;
  std::vector<balancer_log> logs_;
  std::optional<std::string> ticket_;
  bool has_failed_ = false;
};

std::string request_line(const json_value& one, const time_zone& zone) {
  const std::chrono::milliseconds time{
    std::llround(one["time"].number() * 1e3)};
  return zone.format("%Y-%m-%dT%H:%M:%E3S%Ez ", time)
         + printable(fmt::format(
           "{} | {} {} {}{} {} {}ms {}B", one["balancer"].text(),
           one["client"].text(), one["method"].text(), one["host"].text(),
           one["path"].text(), to_json(one["status"]),
           to_json(one["milliseconds"]), to_json(one["bytes"])));
}

result<std::vector<balancer_log>> find_logs(services_client& api,
                                            const app_settings& app,
                                            const json_value& filter) {
  auto found = find_app_or_pod(api, app);
  auto endpoints = found ? api.get("/agora/endpoints") : found;
  if (!endpoints)
    return endpoints.error();
  auto logs = logs_in(*endpoints,
                      "/" + join_words(split_words(app.id, "/"), "/"), filter);
  if (logs.empty())
    return fail(errc::not_found, "no balancer runs; see `agora endpoints`");
  return logs;
}

} // namespace

tool_exit show_requests(const tool_settings& tool, const app_settings& app,
                        const json_value& filter, const time_zone& zone) {
  services_client api{tool, app.services};
  auto logs = find_logs(api, app, filter);
  auto search
    = logs ? compile_line_search(filter["grep"].text()) : logs.error();
  if (!search)
    return report(search.error());
  request_reader reader{tool, api, std::move(*logs)};
  for (auto has_tail = !filter["tail"].is_null();; has_tail = false) {
    std::deque<std::string> lines;
    auto kept = has_tail ? static_cast<size_t>(filter["tail"].number()) : 0;
    for (json_value one; !(one = reader.take_next()).is_null();) {
      auto line = request_line(one, zone) + "\n";
      if ((*search)(line) != std::string::npos)
        lines.push_back(tool.json() ? printable_json(to_json(one)) + "\n"
                                    : line);
      for (; lines.size() > kept; lines.pop_front())
        if (auto bad = has_tail ? status{} : write_output(lines.front()))
          return report(bad);
    }
    if (auto bad = write_output(join_words({lines.begin(), lines.end()}, "")))
      return report(bad);
    if (!app.follow)
      return reader.has_failed() ? tool_exit::unreachable : tool_exit::ok;
    std::this_thread::sleep_for(request_poll_interval);
    reader.look_again();
  }
}

} // namespace agora
