// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/logs/log_merger.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/task_names.hpp"
#include "runtime/http/cluster_request.hpp"

namespace agora {

using namespace std::chrono_literals;

namespace {

/// How long the lines of other agents wait for one that does not answer.
constexpr auto merge_timeout = 2s;

result<json_value> pages_of(const result<http_response>& got, size_t count) {
  if (!got)
    return got.error();
  auto body = parse_json(got->body);
  if (!body || (*body)["tasks"].items().size() != count)
    return fail(errc::io_failed, "it answers " + quoted_excerpt(got->body));
  return body->take("tasks");
}

} // namespace

void log_merger::post(std::function<void()> event) {
  const std::lock_guard guard{mutex_};
  events_.push_back(std::move(event));
  wake_.notify_one();
}

void log_merger::add(log_sources found) {
  post([this, found = std::move(found)] {
    for (const auto& task : found.tasks)
      sources_.push_back({task, has_first_ ? "0.0.0" : "", !has_first_});
    for (const auto& [id, address] : found.addresses)
      agents_[id].address = address;
    has_first_ = true;
    has_last_ = found.is_last;
    failure_ = found.failure;
  });
}

void log_merger::ask_agents(bool is_tick) {
  constexpr size_t batch_limit = 256;
  auto page_bytes = std::clamp<size_t>((16 << 20) / (sources_.size() + 1),
                                       4 << 10, 512 << 10);
  std::map<std::string, std::vector<source*>> batches;
  for (auto& one : sources_) {
    const auto& id = one.task.agent_id().value();
    if (one.is_done || one.asked_at || one.bytes >= page_bytes
        || (!is_tick && !one.has_more) || agents_[id].retry_at > now_)
      continue;
    if (batches[id].size() == batch_limit)
      ask(id, std::exchange(batches[id], {}), page_bytes);
    batches[id].push_back(&one);
  }
  for (auto& [id, batch] : batches)
    ask(id, std::move(batch), page_bytes);
}

void log_merger::ask(const std::string& id, std::vector<source*> batch,
                     size_t bytes) {
  auto& agent = agents_[id];
  // Only one request to an agent waits. Tasks that it lacks are polled until it
  // returns, and are part of the next, so requests do not pile up.
  auto waits = agent.requests++ == 0 && !agent.retry_at;
  json_array tasks;
  for (auto* one : batch) {
    one->asked_at = clock::now();
    waits = waits && !one->has_more;
    tasks.emplace_back(
      json_object{{"framework_id", one->task.framework_id().value()},
                  {"task_id", one->task.task_id().value()},
                  {"cursor", one->cursor}});
  }
  auto wait = waits ? 3s : 0s;
  filter_.set("tasks", tasks).set("bytes", bytes).set("wait", wait.count());
  auto done = [this, id, batch = std::move(batch)](result<http_response> got) {
    post(
      std::bind_front(&log_merger::receive, this, id, batch, std::move(got)));
  };
  auto address = agent.address.value_or("");
  if (address.empty())
    return done(fail(errc::unreachable, "not attached, or has no HTTP port"));
  auto options = with_credentials({}, ticket_for(address));
  options.timeout = tool_.timeout + wait;
  options.is_repeatable = true;
  http_.send({"POST",
              cluster_scheme() + address + "/agora/logs",
              {{"Content-Type", "application/json"}},
              to_json(filter_),
              {}},
             std::move(options), done);
}

void log_merger::receive(const std::string& id,
                         const std::vector<source*>& batch,
                         const result<http_response>& response) {
  auto& agent = agents_[id];
  --agent.requests;
  auto pages = pages_of(response, batch.size());
  if (!pages && !agent.retry_at)
    report(fail(errc::unreachable, "no lines from agent " + id + " on "
                                     + batch[0]->task.agent_hostname() + ": "
                                     + text_of(pages.error())
                                     + (follows_ ? "; retrying" : "")));
  agent.retry_at = pages ? std::nullopt : std::optional{now_ + 500ms};
  for (size_t i = 0; i < batch.size(); ++i) {
    auto& one = *batch[i];
    one.asked_at.reset();
    one.reads_past = one.reads_past && pages;
    if (pages) {
      take_page(one, pages->items()[i]);
    } else if (!follows_ || agent.address == "") {
      one.is_done = true;
      worst_ = tool_exit::unreachable;
    }
  }
}

void log_merger::take_page(source& into, const json_value& page) {
  for (const auto& line : page["lines"].items()) {
    into.lines.emplace_back(line["time"].number(), format_(into.task, line));
    into.bytes += into.lines.back().second.size();
  }
  auto tell = [&](const json_value& what) {
    auto name = origin_of(into.task).short_name;
    return report(fail(errc::io_failed, name + ": " + what.text()));
  };
  // Each loss is told, and its notice comes first. The other notices are fixed
  // texts, and told once.
  auto is_loss = !page["lost_bytes"].is_null();
  for (const auto& notice : page["notices"].items())
    if (std::exchange(is_loss, false)
        || into.notices.insert(notice.text()).second)
      tell(notice);
  if (!page["error"].is_null())
    worst_ = std::max(worst_, tell(page["error"]));
  into.cursor = page["cursor"].text();
  into.has_more = page["more"].is_true();
  into.reads_past = into.reads_past && into.has_more;
  into.is_done = page["ended"].is_true() || !page["error"].is_null()
                 || (!follows_ && !into.has_more);
}

status log_merger::print_until(double horizon) {
  std::multimap<double, source*> heads;
  // Returns false if the source may still bring the earliest line.
  auto offer = [&](source& one) {
    if (!one.lines.empty())
      heads.emplace_hint(heads.begin(), one.lines.front().first, &one);
    return !one.lines.empty() || !one.reads_past
           || one.asked_at.value_or(now_) + merge_timeout < now_;
  };
  std::string text;
  auto is_known = std::ranges::all_of(sources_, offer);
  while (is_known && !heads.empty() && heads.begin()->first <= horizon) {
    auto& one = *heads.extract(heads.begin()).mapped();
    text += one.lines.front().second;
    one.bytes -= one.lines.front().second.size();
    one.lines.pop_front();
    is_known = offer(one);
  }
  return write_output(text);
}

tool_exit log_merger::run(const formatter& format) {
  format_ = format;
  // A new line waits for a whole tick, in which other agents can deliver
  // earlier ones. No clocks are compared, so a wrong one delays nothing.
  double horizon = 0;
  double next_horizon = 0;
  for (auto tick = clock::now(); !has_last_ || !sources_.empty();) {
    std::unique_lock lock{mutex_};
    if (events_.empty())
      wake_.wait_until(lock, tick);
    auto events = std::exchange(events_, {});
    now_ = clock::now();
    lock.unlock();
    for (const auto& event : events)
      event();
    auto is_tick = now_ >= tick;
    if (is_tick) {
      tick = now_ + 40ms;
      horizon = std::exchange(next_horizon, 0);
    }
    for (const auto& one : sources_) {
      auto newest = one.lines.empty() ? 0 : one.lines.back().first;
      next_horizon = std::max(next_horizon, is_tick ? newest : 0);
      horizon = std::max(horizon, one.has_more || !follows_ ? newest : 0);
    }
    if (auto bad = failure_ ? failure_ : print_until(horizon))
      return report(bad);
    sources_.remove_if([](const source& one) {
      return one.is_done && one.lines.empty();
    });
    ask_agents(is_tick);
  }
  return worst_;
}

} // namespace agora
