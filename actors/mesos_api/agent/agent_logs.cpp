// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/mesos_api/agent/agent_api.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/json_stream.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/logs/log_reader.hpp"
#include "runtime/security/project_access.hpp"
#include "runtime/validation/task_states.hpp"

#include <sys/stat.h>

#include <cmath>

namespace agora::mesos {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

struct polled_task {
  /// The ids of its framework and of itself.
  std::pair<std::string, std::string> key;
  logs::log_page page;
  task_sandbox sandbox = {};
  status error = {};
  /// Of its files' sizes and times when they were last read.
  uint64_t digest = 0;

  bool is_open() const {
    return !error && !sandbox.has_ended;
  }

  /// Much cheaper than a read that finds nothing.
  bool notice_change() {
    uint64_t now = sandbox.has_ended ? 1 : 2;
    for (const auto* name : logs::stream_names)
      if (struct stat info{};
          ::lstat((sandbox.path + "/" + name).c_str(), &info) == 0)
        now = now * 31 + info.st_size + info.st_ctim.tv_nsec;
    return std::exchange(digest, now) != now;
  }
};

namespace {

struct log_poll {
  std::vector<polled_task> tasks;
  logs::log_query query;
  std::chrono::duration<double> wait{};
};

result<log_poll> parse_log_poll(json_value body) {
  status bad;
  auto require = [&](bool holds, const std::string& rule) {
    if (!holds && !bad)
      bad = fail(errc::invalid_argument, rule);
  };
  auto number = [&](const std::string& key, int64_t most, double otherwise) {
    auto value = body.take(key);
    auto fits = value.is<double>() && value.number() >= 0
                && value.number() <= static_cast<double>(most);
    require(fits || value.is_null(),
            key + " must be a number from 0 to " + std::to_string(most));
    return fits ? value.number() : otherwise;
  };
  auto text = [&](json_value& from, const std::string& key) {
    auto value = from.take(key);
    require(value.is_null() || value.is<std::string>(), key + " must be text");
    return value.text();
  };
  constexpr int64_t large = 10'000'000'000;
  log_poll poll;
  auto& query = poll.query;
  query.keeps_ends = true;
  query.since_us = std::llround(number("since", large, 0) * 1e6);
  if (auto until = number("until", large, -1); until >= 0)
    query.until_us = std::llround(until * 1e6);
  query.page_bytes = std::llround(number("bytes", large, large));
  poll.wait = number("wait", 10, 0) * 1s;
  if (auto stream = text(body, "stream"); !stream.empty()) {
    query.stream = stream == "stdout" ? 0 : 1;
    require(stream == "stdout" || stream == "stderr", "no such stream");
  }
  if (auto pattern = text(body, "grep"); !pattern.empty()) {
    auto search = compile_line_search(pattern);
    if (!search)
      return fail(errc::invalid_argument, "grep: " + text_of(search.error()));
    query.grep = *search;
  }
  const logs::log_cursor tail{.rewind = std::lround(number("tail", large, -1))};
  auto tasks = body.take("tasks").items();
  require(!tasks.empty() && tasks.size() <= 256, "tasks needs 1 to 256 items");
  for (auto& one : tasks) {
    const std::pair key{text(one, "framework_id"), text(one, "task_id")};
    auto given = text(one, "cursor");
    auto cursor = given.empty() ? tail : logs::parse_cursor(given);
    if (!cursor)
      return cursor.error();
    require(!key.first.empty() && !key.second.empty() && one.members().empty(),
            "a task has framework_id, task_id, and optionally cursor");
    poll.tasks.push_back({key, {{}, *cursor}});
  }
  for (const auto& member : body.members())
    require(false, "unknown key " + quoted_excerpt(member.first));
  return bad ? result<log_poll>{bad} : std::move(poll);
}

/// Each task gets a share of the time and bytes, so a flood hides no other.
/// @returns whether there is something to answer.
bool read_pages(log_poll& poll) {
  constexpr int64_t answer_bytes = int64_t{1} << 20;
  auto room = answer_bytes;
  auto deadline = steady_clock::now() + 1s;
  auto count = std::ssize(poll.tasks);
  auto query = poll.query;
  for (auto& task : poll.tasks) {
    if (task.error || !task.notice_change())
      continue;
    task.page.more = room < -answer_bytes || steady_clock::now() > deadline;
    if (task.page.more)
      continue;
    // This read stops at earlier ends, so it may leave lines for the next.
    if (task.page.next.ends != logs::log_cursor{}.ends)
      task.digest = 0;
    query.has_ended = task.sandbox.has_ended;
    query.deadline = steady_clock::now() + 100'000us / count;
    query.page_bytes = std::min(poll.query.page_bytes,
                                std::max(room / 4, answer_bytes / count));
    if (auto page = logs::read_log(task.sandbox.path, task.page.next, query))
      task.page = std::move(*page);
    else if (query.has_ended || code_of(page.error()) != errc::not_found)
      task.error = page.error();
    else // It is starting, and all that it will write is new.
      task.page.next.rewind = -1;
    for (const auto& line : task.page.lines)
      room -= std::ssize(line.text) + logs::line_overhead_bytes;
  }
  return std::ranges::any_of(poll.tasks, [](const polled_task& one) {
    return one.page.more || !one.page.lines.empty() || one.page.lost_bytes > 0;
  });
}

void write_log_page(json_stream& out, const polled_task& task) {
  const auto& page = task.page;
  out.object().key("cursor").text(to_text(page.next));
  out.key("more").boolean(page.more);
  out.key("ended").boolean(task.sandbox.has_ended && !page.more);
  if (page.lost_bytes > 0)
    out.key("lost_bytes").number(static_cast<double>(page.lost_bytes));
  if (task.error)
    out.key("error").text(text_of(task.error));
  auto is_binary = false;
  out.key("lines").array();
  for (const auto& [time_us, stream, text] : page.lines) {
    out.object().key("time").number(static_cast<double>(time_us) / 1e6);
    out.key("stream").text(logs::stream_names.at(stream));
    out.key("text").text(text).end();
    is_binary
      = is_binary || text.find('\0') != std::string::npos
        || (std::ssize(text) < logs::line_bytes_limit && !is_utf8(text));
  }
  out.end().key("notices").array();
  if (page.lost_bytes > 0)
    out.text(std::to_string(page.lost_bytes) + " bytes were rotated away");
  if (page.cut_lines > 0)
    out.text("lines longer than 64 KiB are cut");
  if (is_binary)
    out.text("binary output is shown as text");
  out.end().end();
}

} // namespace

status agent_api::find_sandboxes(std::vector<polled_task>& tasks) {
  const std::lock_guard guard{known_.mutex};
  auto is_stale = steady_clock::now() > known_.read_at + 500ms;
  auto needs_history = false;
  std::vector<polled_task*> open;
  for (auto& task : tasks) {
    if (!task.is_open())
      continue;
    open.push_back(&task);
    if (known_.tasks.contains(task.key)) {
      task.sandbox = known_.tasks[task.key];
      continue;
    }
    // The disk comes first: a task that has a sandbox, and that the agent does
    // not hold afterwards, has ended and is not about to start.
    auto runs = sandboxes_ / path_element(known_.agent)
                / path_element(task.key.first) / path_element(task.key.second);
    if (auto run = latest_run(runs); !run.empty())
      task.sandbox.path = runs / run;
    needs_history = needs_history || task.sandbox.path.empty();
    is_stale = true;
  }
  if (!is_stale)
    return {};
  auto held = view(nullptr, needs_history);
  if (!held)
    return held.error();
  known_.read_at = steady_clock::now();
  known_.tasks.clear();
  for (const auto& one : held->tasks())
    known_.tasks.insert(
      {{one.summary().framework_id().value(), one.summary().task_id().value()},
       {one.sandbox(), is_terminal(one.summary().state())}});
  // The first view tells where on the disk to look.
  if (const auto& id = held->info().id().value();
      std::exchange(known_.agent, id) != id)
    return find_sandboxes(tasks);
  for (auto* task : open)
    if (known_.tasks.contains(task->key))
      task->sandbox = known_.tasks[task->key];
    else if (task->sandbox.path.empty())
      task->error = fail(errc::not_found, "its agent has no sandbox of it");
    else
      task->sandbox.has_ended = true;
  return {};
}

answer agent_api::poll_logs(exchange& asked) {
  auto body = parse_json(asked.request.body, {.values = 10'000});
  auto poll = body ? parse_log_poll(std::move(*body)) : body.error();
  if (!poll)
    return poll.error();
  std::map<std::string, status> refusals;
  for (auto& task : poll->tasks) {
    auto place = path_element(task.key.first);
    // A project has only some of a framework's tasks.
    if (project_of(asked.who()))
      place.append("/").append(path_element(task.key.second));
    auto [refusal, is_new] = refusals.try_emplace(place);
    if (is_new)
      refusal->second = check_owner(asked.who(), place);
    task.error = refusal->second;
    if (task.error && !is_access_refusal(task.error))
      return task.error;
  }
  for (auto end = steady_clock::now() + poll->wait;;
       std::this_thread::sleep_for(30ms)) {
    if (auto bad = find_sandboxes(poll->tasks))
      return bad;
    if (read_pages(*poll) || steady_clock::now() >= end
        || std::ranges::none_of(poll->tasks, &polled_task::is_open)
        || !asked.reply->is_open())
      break;
  }
  json_stream out;
  out.object().key("tasks").array();
  for (const auto& task : poll->tasks) {
    write_log_page(out, task);
    served_log_lines_ += task.page.lines.size();
  }
  return http_response{
    200, {{"Content-Type", "application/json"}}, out.end().end().take()};
}

} // namespace agora::mesos
