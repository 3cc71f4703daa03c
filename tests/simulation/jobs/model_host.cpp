// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/jobs/model_host.hpp"

#include "actors/scheduler/scheduler_calls.hpp"

namespace agora::jobs::simulated {

using v1::scheduler::Call;
using v1::scheduler::Event;

namespace {

/// It has no key, because that would bring a heartbeat each second.
driver_options model_driver_options() {
  using capability = v1::FrameworkInfo::Capability;
  driver_options options;
  options.info.add_roles("*");
  for (auto type : {capability::MULTI_ROLE, capability::PARTITION_AWARE})
    options.info.add_capabilities()->set_type(type);
  options.explicit_acknowledgements = true;
  return options;
}

} // namespace

driver_machine::time_point model_host::steady_now() const {
  return driver_machine::time_point{std::chrono::milliseconds{time_.now()}};
}

void model_host::in_session(int64_t delay, std::function<void()> action) {
  time_.after(delay, [this, session = session_, action = std::move(action)] {
    if (session == session_)
      action();
  });
}

void model_host::crash(int64_t downtime) {
  if (in_flight_)
    time_.note(is_durable_ ? "unanswered-commits" : "lost-commits");
  is_active_ = false;
  in_flight_.reset();
  machine_.reset();
  driver_.reset();
  partition(downtime);
}

void model_host::partition(int64_t duration) {
  ++session_;
  cluster_.connect(nullptr);
  if (driver_) {
    driver_->session_down(steady_now());
    machine_->disconnected();
    pump_driver();
  }
  in_session(duration, [this] {
    connect();
  });
}

void model_host::connect() {
  if (!driver_) {
    machine_.emplace(time_.random.next());
    driver_.emplace(model_driver_options());
  }
  latency_ = time_.random.between(1, 10);
  cluster_.connect([this](const Event& event) {
    in_session(latency_, [this, event] {
      driver_->receive(event, steady_now());
      pump_driver();
    });
  });
  driver_->session_up(steady_now());
  pump_driver();
}

void model_host::pump_driver() {
  for (const auto& event : driver_->take_events())
    handle(event);
  for (auto& call : driver_->take_calls())
    in_session(latency_, [this, call = std::move(call)] {
      cluster_.receive(call);
    });
}

void model_host::handle(const Event& event) {
  if (time_.is_verbose() && !event.has_offers())
    time_.note("events", event.ShortDebugString());
  if (event.has_subscribed()) {
    machine_->set_time(time_.wall());
    machine_->subscribed(event.subscribed());
    if (!is_active_)
      return activate();
    if (in_flight_)
      propose();
  }
  with_machine([&](job_machine& machine) {
    machine.handle(event);
  });
}

void model_host::activate() {
  send(calls::suppress());
  for (const auto& [key, value] : stored_)
    time_.require(!machine_->load(key, value), key, "cannot be loaded");
  is_active_ = true;
  with_machine(&job_machine::begin);
}

void model_host::with_machine(const std::function<void(job_machine&)>& input) {
  if (!is_active_)
    return;
  machine_->set_time(time_.wall());
  input(*machine_);
  wake_after(0);
}

void model_host::wake_after(int64_t delay) {
  if (!wakeups_.empty() && *wakeups_.begin() <= time_.now() + delay)
    return;
  wakeups_.insert(time_.now() + delay);
  time_.after(delay, [this] {
    wakeups_.erase(time_.now());
    if (is_active_)
      flush();
  });
}

void model_host::flush() {
  machine_->set_time(time_.wall());
  machine_->settle();
  for (auto& call : machine_->take_calls())
    send(std::move(call));
  driver_->tick(steady_now());
  write_commits();
  if (auto at = machine_->next_deadline())
    wake_after(std::max<int64_t>(*at - time_.wall(), 1));
  if (auto at = driver_->next_wakeup())
    wake_after(1
               + (std::max(*at, steady_now()) - steady_now())
                   / std::chrono::milliseconds{1});
}

void model_host::send(Call call) {
  on_call(call);
  auto type = call.type();
  time_.require(!driver_->call(std::move(call), steady_now()),
                Call::Type_Name(type), "is refused by the driver");
}

void model_host::write_commits() {
  while (!in_flight_) {
    auto next = machine_->commits().take();
    if (!next)
      break;
    if (next->writes.empty()) {
      release(std::move(*next));
      continue;
    }
    in_flight_ = std::move(next);
    is_durable_ = false;
    if (driver_->subscribed())
      propose();
  }
  pump_driver();
}

/// The driver repeats a transaction in each session, and the log applies it
/// once.
void model_host::propose() {
  on_proposed();
  in_session(latency_, [this] {
    if (std::exchange(is_durable_, true))
      return;
    for (const auto& [key, value] : in_flight_->writes) {
      if (value)
        stored_[key] = *value;
      else
        stored_.erase(key);
    }
    on_durable(*in_flight_);
  });
  in_session(2 * latency_, [this] {
    release(*std::exchange(in_flight_, std::nullopt));
    write_commits();
  });
}

void model_host::release(kit::commit done) {
  for (auto& call : done.calls)
    send(std::move(call));
  for (const auto& reply : done.replies)
    reply();
}

} // namespace agora::jobs::simulated
