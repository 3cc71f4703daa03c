// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/companion_gate.hpp"

#include "runtime/metrics/metric_text.hpp"
#include "runtime/security/project_access.hpp"

#include <utility>

namespace agora::kit {

namespace {

using presence = companion_record::presence;

/// Lets the companion continue an answer: a response, or else an open stream.
class continued_reply : public http_reply {
public:
  explicit continued_reply(http_reply_ptr client,
                           std::optional<http_response> begun = {})
    : client_(std::move(client)), begun_(std::move(begun)) {
    // nop
  }

  void send(http_response rest) override {
    if (!begun_)
      return;
    if (rest.status == 200)
      begun_->body += rest.body;
    client_->send(std::move(*begun_));
  }

  void begin_stream(http_fields /*headers*/) override {
    // nop
  }

  void write(std::shared_ptr<const std::string> part) override {
    client_->write(std::move(part));
  }

  bool is_open() const override {
    return client_->is_open();
  }

private:
  http_reply_ptr client_;
  std::optional<http_response> begun_;
};

} // namespace

companion_gate::companion_gate(std::string name, scheduler_api& own,
                               companion_record& record,
                               std::function<hosted_scheduler()> make)
  : name_(std::move(name)), own_(own), record_(record), make_(std::move(make)) {
  reset_stand_in();
}

void companion_gate::reset_stand_in() {
  stand_in_.api.reset();
  stand_in_ = make_();
  stand_in_routes_ = stand_in_.api->routes();
  stand_in_.machine->set_time(now_);
  stand_in_.machine->begin();
}

std::vector<api_route> companion_gate::routes() {
  auto all = own_.routes();
  for (auto& route : all)
    if (route.needs == permission::view_metrics
        && route.handler.kind == route_kind::local)
      route.handler.run
        = [this, run = route.handler.run](const api_call& call) {
            return add_metrics(run(call), call);
          };
  for (size_t i = 0; i < stand_in_routes_.size(); ++i) {
    auto kind = stand_in_routes_[i].handler.kind;
    // The companion audits its changes, and waits for its commits.
    if (kind == route_kind::local)
      continue;
    auto& handler = all.emplace_back(stand_in_routes_[i]).handler
      = {std::bind_front(&companion_gate::take, this, i),
         kind == route_kind::stream ? kind : route_kind::direct};
    if (serves_projects(stand_in_routes_[i].handler.run))
      handler.run = for_projects(handler.run);
  }
  return all;
}

status companion_gate::prepare_target(http_target& target) const {
  return own_.prepare_target(target);
}

void companion_gate::publish(std::vector<api_event>&& events) {
  own_.publish(std::move(events));
}

void companion_gate::keep_streams_alive() {
  own_.keep_streams_alive();
  stand_in_.api->keep_streams_alive();
}

void companion_gate::close_streams() {
  own_.close_streams();
  stand_in_.api->close_streams();
  streams_.clear();
}

route_result companion_gate::take(size_t route, const api_call& call) {
  if (record_.state() == presence::absent) {
    if (auto answer = ask_stand_in(route, call))
      return std::move(*answer);
    failure_.clear();
    record_.create();
  }
  if (deliver_)
    deliver_({call.request, call.reply});
  else if (!failure_.empty())
    return {unavailable(failure_)};
  else
    hold({call.request, call.reply});
  return {};
}

bool companion_gate::discard_commits() const {
  auto had_writes = false;
  stand_in_.machine->take_calls();
  while (auto one = stand_in_.machine->commits().take())
    had_writes = had_writes || !one->writes.empty();
  return had_writes;
}

std::optional<route_result> companion_gate::ask_stand_in(size_t route,
                                                         const api_call& call) {
  stand_in_.machine->set_time(now_);
  stand_in_.machine->settle();
  discard_commits();
  auto answer = stand_in_routes_[route].handler.run(call);
  std::erase_if(streams_, [](const api_request& one) {
    return !one.reply->is_open();
  });
  if (!answer.response)
    streams_.push_back(
      {call.request, std::make_shared<continued_reply>(call.reply)});
  if (!discard_commits())
    return answer;
  reset_stand_in();
  return std::nullopt;
}

void companion_gate::hold(api_request waiting) {
  auto bytes = held_bytes_ + waiting.request.body.size();
  if (held_.size() >= held_limit || bytes > held_bytes_limit)
    return waiting.reply->send(
      unavailable("Too many requests wait for the scheduler of " + name_));
  if (held_.empty())
    held_until_ = now_ + hold_timeout;
  held_bytes_ = bytes;
  held_.push_back(std::move(waiting));
}

std::vector<api_request> companion_gate::take_held() {
  held_bytes_ = 0;
  return std::exchange(held_, {});
}

void companion_gate::open(delivery deliver) {
  deliver_ = std::move(deliver);
  failure_.clear();
  stand_in_.api->close_streams();
  for (auto& stream : std::exchange(streams_, {}))
    deliver_(std::move(stream));
  for (auto& waiting : take_held())
    deliver_(std::move(waiting));
}

void companion_gate::close(const std::string& reason) {
  deliver_ = nullptr;
  failure_ = "The scheduler of " + name_ + " has stopped: " + reason;
  refuse_held(unavailable(failure_));
}

void companion_gate::refuse_held(const http_response& refusal) {
  for (const auto& waiting : take_held())
    waiting.reply->send(refusal);
}

std::vector<api_request> companion_gate::settle() {
  if (record_.state() == presence::absent)
    return take_held();
  if (!held_.empty() && now_ >= held_until_)
    refuse_held(unavailable("The scheduler of " + name_ + " is starting"));
  return {};
}

route_result companion_gate::add_metrics(route_result own,
                                         const api_call& call) const {
  if (record_.state() != presence::present || !own.response
      || field_value(own.response->headers, "Content-Type") != prometheus_type)
    return own;
  own.response->body += to_prometheus_text(
    {{"agora_" + name_ + "_up",
      "1 if this scheduler runs, 0 while it starts or fails.",
      deliver_ ? 1.0 : 0.0}});
  if (!deliver_)
    return own;
  auto request = call.request;
  request.target = "/metrics";
  deliver_({std::move(request), std::make_shared<continued_reply>(
                                  call.reply, std::move(own.response))});
  return {};
}

} // namespace agora::kit
