// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/output/work/service_views.hpp"

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <future>
#include <thread>

// Jobs have a stream of their own, because Marathon's clients fail on events
// that they do not know. This command joins the two.

namespace agora {

namespace {

/// Finds the events in a stream that arrives in parts.
struct event_reader {
  std::string last_id;
  std::string unread;

  json_array take(std::string_view part) {
    unread += part;
    std::string_view rest = unread;
    json_array events;
    while (rest.find('\n') != std::string_view::npos) {
      auto line = trim_blanks(take_line(rest));
      if (line.starts_with("id: "))
        last_id = line.substr(4);
      else if (line.starts_with("data: "))
        if (auto event = parse_json(line.substr(6)))
          events.push_back(std::move(*event));
    }
    unread.erase(0, unread.size() - rest.size());
    return events;
  }
};

tool_exit print_events(const tool_settings& tool, const json_array& events) {
  std::string text;
  for (const auto& event : events)
    text += tool.json() ? printable_json(to_json(event)) + "\n"
                        : event_view(event);
  return print_text(text);
}

/// @returns nothing if --type names only events of the other stream.
std::optional<std::string> event_query(const app_settings& app, bool of_jobs) {
  std::string query;
  for (const auto& type : app.event_types)
    if (type.starts_with("job_") == of_jobs)
      query += (query.empty() ? "?event_type=" : "&event_type=")
               + percent_encode(type);
  if (query.empty() && !app.event_types.empty())
    return std::nullopt;
  return query.empty() && !of_jobs ? "?embed=agora" : query;
}

/// @param is_open Cleared by the stream that fails first. The other one ends
///        with its next event or heartbeat.
tool_exit follow_events(const tool_settings& tool, const app_settings& app,
                        bool of_jobs, std::atomic<bool>& is_open) {
  constexpr std::chrono::milliseconds pause{200};
  auto query = event_query(app, of_jobs);
  services_client api{tool, app.services};
  event_reader reader;
  http_client_options options;
  options.on_data = [&](std::string_view part) {
    if (is_open && print_events(tool, reader.take(part)) != tool_exit::ok)
      is_open = false;
    return is_open.load();
  };
  for (auto was_lost = false; query && is_open;
       std::this_thread::sleep_for(pause)) {
    auto before = reader.last_id;
    reader.unread.clear();
    auto ended = api.exchange(
      {"GET",
       (of_jobs ? "/agora/job-events" : "/v2/events") + *query,
       {{"Accept", "text/event-stream"}, {"Last-Event-ID", before}},
       {},
       {}},
      options);
    if (!ended && code_of(ended.error()) != errc::unreachable
        && is_open.exchange(false))
      return report(ended.error());
    if (is_open && (!std::exchange(was_lost, true) || before != reader.last_id))
      std::fprintf(
        stderr,
        "agora: the %sevent stream broke; reconnecting. Events may be "
        "missing after a failover\n",
        of_jobs ? "job " : "");
  }
  return tool_exit::failed;
}

tool_exit show_recent_events(const tool_settings& tool,
                             const app_settings& app) {
  services_client api{tool, app.services};
  json_array all;
  status failed;
  for (auto of_jobs : {false, true}) {
    auto query = event_query(app, of_jobs);
    if (!query || failed)
      continue;
    const auto* route = of_jobs ? "/agora/job-events/recent" : "/agora/events";
    auto recent = api.exchange({"GET", route + *query, {}, {}, {}});
    if (recent)
      std::ranges::move(event_reader{}.take(recent->body),
                        std::back_inserter(all));
    else
      failed = recent.error();
  }
  std::ranges::stable_sort(all, {}, [](const json_value& event) {
    return event["timestamp"].text();
  });
  auto printed = print_events(tool, all);
  return failed ? report(failed) : printed;
}

} // namespace

tool_exit show_events(const tool_settings& tool, const app_settings& app) {
  if (!app.follow)
    return show_recent_events(tool, app);
  // A stream would wait for ever for a framework that does not exist.
  if (auto found = services_client{tool, app.services}.get("/v2/leader");
      !found)
    return report(found.error());
  std::atomic<bool> is_open = true;
  auto of_jobs = std::async(std::launch::async, [&] {
    return follow_events(tool, app, true, is_open);
  });
  auto of_services = follow_events(tool, app, false, is_open);
  return std::max(of_services, of_jobs.get());
}

} // namespace agora
