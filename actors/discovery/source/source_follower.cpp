// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/source/source_follower.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/json/json_value.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

using namespace std::chrono_literals;

constexpr auto first_pause = 20ms;
constexpr auto longest_pause = 500ms;
constexpr auto shortest_report_interval = 20ms;
constexpr auto heartbeat_interval = 2s;
constexpr auto report_timeout = 3s;
constexpr auto first_snapshot_timeout = 4s;
constexpr size_t unsent_samples_limit = 8;
constexpr int snapshot_doublings_limit = 3;
/// A stream has a blank line at once, and then every 10 s.
constexpr auto stream_begin_timeout = 2s;
constexpr auto stream_timeout = 25s;
constexpr json_limits catalog_limits{size_t{256} << 20};

} // namespace

bool is_safe_tenant_url(std::string_view url) {
  return url.starts_with("https://")
         && url.find_first_of("?#") == std::string_view::npos;
}

const std::string& source_follower::url() const {
  return leader_.empty() ? urls_.at(url_index_) : leader_;
}

std::string source_follower::registration_url() const {
  return url() + "/agora/balancers/" + name_;
}

source_update& source_follower::update(steady_time now) {
  if (!update_)
    update_.emplace().received = now;
  update_->url = url();
  update_->is_live = is_live_;
  return *update_;
}

steady_time source_follower::report_due() const {
  if (!report_ || report_in_flight_ || !is_live_)
    return steady_time::max();
  return reported_at_
         + (report_has_changed_ ? shortest_report_interval
                                : heartbeat_interval);
}

steady_time source_follower::next_deadline() const {
  return std::min(is_open_ ? begin_by_ : retry_at_, report_due());
}

std::vector<source_request> source_follower::take_requests(steady_time now) {
  std::vector<source_request> requests;
  auto add = [&](exchange_kind kind, const char* method, std::string target,
                 std::chrono::milliseconds timeout) {
    requests.push_back(
      {{kind, attempt_}, {method, std::move(target), {}, {}, {}}, timeout});
    return &requests.back().request;
  };
  if (now >= begin_by_)
    move_on("it does not answer", now);
  if (!is_open_ && now >= retry_at_) {
    is_open_ = true;
    if (position_.epoch.empty() && !seeks_scheduler_) {
      add(exchange_kind::snapshot, "GET", url() + "/agora/catalog",
          first_snapshot_timeout * (1 << snapshot_timeouts_));
    } else {
      begin_by_ = now + stream_begin_timeout;
      add(exchange_kind::stream, "GET", url() + "/agora/catalog/events",
          stream_timeout)
        ->headers
        = {{"Last-Event-ID",
            position_.epoch + "-" + std::to_string(position_.sequence)}};
    }
  }
  if (now >= report_due()) {
    auto body = report_->summary;
    if (std::exchange(sent_findings_, report_->findings) != report_->findings)
      *body.mutable_findings() = *report_->findings;
    for (auto& sample : std::exchange(traffic_, {}))
      *body.add_traffic() = std::move(sample);
    add(exchange_kind::report, "PUT", registration_url(), report_timeout)->body
      = to_json(body);
    reported_at_ = now;
    report_has_changed_ = false;
    report_in_flight_ = true;
  }
  return requests;
}

void source_follower::set_report(balancer_report report) {
  for (auto& sample : std::exchange(report.traffic, {}))
    if (is_live_ && traffic_.size() < unsent_samples_limit)
      traffic_.push_back(std::move(sample));
  report_ = std::move(report);
  report_has_changed_ = true;
}

void source_follower::disconnect(const std::string& why, steady_time now) {
  ++attempt_;
  begin_by_ = steady_time::max();
  is_open_ = is_live_ = report_in_flight_ = false;
  report_has_changed_ = true;
  sent_findings_ = nullptr;
  traffic_.clear();
  unread_.clear();
  retry_at_ = now + pause_;
  pause_ = std::clamp(2 * pause_, first_pause, longest_pause);
  update(now).error = why;
}

void source_follower::resynchronize(steady_time now) {
  position_ = {};
  seeks_scheduler_ = false;
  disconnect({}, now);
}

void source_follower::move_to(std::string url, steady_time now) {
  urls_ = {std::move(url)};
  url_index_ = 0;
  leader_.clear();
  pause_ = {};
  resynchronize(now);
}

void source_follower::take_answer(exchange_tag tag,
                                  const result<http_response>& answer,
                                  steady_time now) {
  if (tag.attempt != attempt_)
    return;
  auto code = answer ? answer->status : 0;
  if (tag.kind == exchange_kind::snapshot && code == 200)
    return take_snapshot(answer->body, now);
  if (tag.kind == exchange_kind::report && code / 100 != 5 && code != 0)
    return take_receipt(*answer, now);
  if (code == 410)
    return resynchronize(now);
  // Only its root says where a tenant is.
  if (code == 307 && leader_.empty() && framework_.empty()) {
    leader_ = field_value(answer->headers, "X-Marathon-Leader");
    return disconnect({}, now);
  }
  std::string why = "the event stream has ended";
  if (code != 200)
    why = answer ? "status " + std::to_string(code) + " "
                     + quoted_excerpt(answer->body)
                 : text_of(answer.error());
  if (tag.kind == exchange_kind::snapshot && !answer
      && code_of(answer.error()) == errc::timeout)
    snapshot_timeouts_
      = std::min(snapshot_timeouts_ + 1, snapshot_doublings_limit);
  move_on(why, now);
}

void source_follower::move_on(const std::string& why, steady_time now) {
  auto failed = url();
  disconnect(failed + ": " + why, now);
  seeks_scheduler_ = true;
  leader_.clear();
  url_index_ = (url_index_ + 1) % urls_.size();
  // A standby may have redirected to the next of the list.
  if (url() == failed)
    url_index_ = (url_index_ + 1) % urls_.size();
}

void source_follower::take_snapshot(const std::string& body, steady_time now) {
  catalog::Snapshot snapshot;
  std::string wrong;
  if (from_json(body, snapshot, catalog_limits)
      || !is_token(snapshot.epoch(), "", 64)
      || !is_framework_name(snapshot.framework()))
    wrong = " is not a service framework of Agora";
  else if (!framework_.empty() && snapshot.framework() != framework_)
    wrong = " is not " + framework_ + " any more";
  // Another server may have got the address that the scheduler had.
  if (!wrong.empty()) {
    disconnect(url() + wrong, now);
    leader_.clear();
    url_index_ = (url_index_ + 1) % urls_.size();
    return;
  }
  position_ = {snapshot.epoch(), snapshot.sequence()};
  snapshot_timeouts_ = 0;
  is_open_ = false;
  retry_at_ = now;
  auto& learned = update(now);
  learned.changes.clear();
  learned.snapshot = std::move(snapshot);
}

void source_follower::take_receipt(const http_response& response,
                                   steady_time now) {
  report_in_flight_ = false;
  if (response.status != 200) {
    sent_findings_ = nullptr;
    update(now).error
      = "a report was refused: " + quoted_excerpt(response.body);
    return;
  }
  // A deposed scheduler may keep its stream open.
  auto body = parse_json(response.body);
  if (!body || (*body)["epoch"].text() != position_.epoch)
    return resynchronize(now);
  update(now);
}

void source_follower::take_data(exchange_tag tag, std::string_view data,
                                steady_time now) {
  if (tag.attempt != attempt_)
    return;
  // A scheduler refuses a stream without a position.
  if (position_.epoch.empty())
    return resynchronize(now);
  is_live_ = true;
  begin_by_ = steady_time::max();
  update(now);
  unread_ += data;
  auto is_intact = unread_.size() <= catalog_limits.bytes;
  if (is_intact && data.find('\n') == std::string_view::npos)
    return;
  std::string_view rest = unread_;
  while (is_intact && rest.find('\n') != std::string_view::npos)
    if (auto line = take_line(rest); line.starts_with("data: "))
      is_intact = take_event(line.substr(6), now);
  unread_.erase(0, unread_.size() - rest.size());
  if (is_intact)
    pause_ = {};
  else
    resynchronize(now);
}

bool source_follower::take_event(std::string_view data, steady_time now) {
  catalog::Change change;
  if (from_json(data, change, catalog_limits)
      || change.sequence() != position_.sequence + 1)
    return false;
  ++position_.sequence;
  update(now).changes.push_back(std::move(change));
  return true;
}

} // namespace agora::discovery
