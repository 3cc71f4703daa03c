// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/companion_client.hpp"
#include "actors/frameworks/kit/scheduler_machine.hpp"
#include "actors/frameworks/service/deployment/purge_watch.hpp"
#include "actors/frameworks/service/service_commands.hpp"

namespace agora::service {

/// All decisions of the service scheduler. It routes events to its parts, and
/// settle() compares the services that have changed, or are due, with their
/// goals.
class service_machine : public kit::scheduler_machine,
                        public kit::companion_client,
                        private service_parts {
public:
  /// Returns HOST:PORT of each master that the process knows now.
  using master_source = std::function<std::vector<std::string>()>;

  explicit service_machine(uint64_t seed, service_scope scope = {},
                           std::chrono::milliseconds drain_timeout
                           = default_drain_timeout,
                           master_source masters = {},
                           purge_watch::retained_source retained = {});

  void subscribed(const v1::scheduler::Event::Subscribed& what) override;
  void disconnected() override;
  void begin() override;
  void handle(const v1::scheduler::Event& event) override;
  void settle() override;
  std::optional<timestamp> next_deadline() const override;

  void set_time(timestamp now) override {
    context.now = now;
  }

  status load(const std::string& key, const std::string& value) override;

  std::vector<v1::scheduler::Call> take_calls() override {
    return launches.take_calls();
  }

  std::vector<kit::companion_call> take_companion_calls() override {
    auto calls = canaries.take_check_calls();
    if (auto call = preparations.take_call())
      calls.push_back(std::move(*call));
    for (auto& call : releases.take_calls())
      calls.push_back(std::move(call));
    return calls;
  }

  void companion_changed() override {
    preparations.jobs_changed();
  }

  kit::commit_queue& commits() override {
    return context.commits;
  }

  const service_parts& view() const {
    return *this;
  }

  service_commands commands() {
    return service_commands{*this};
  }

  /// A name that tells this scheduler's event ids from any other's.
  std::string new_epoch() {
    return context.new_uuid().substr(0, 8);
  }

private:
  /// Repeats what the master may have forgotten since the last subscription.
  void resume();
  void take_report(const v1::scheduler::Event::Frameworks& report);
  void wake(const service_entry& service, std::optional<timestamp> at);

  /// What a service's own state allows its rollout to do.
  using clearance = framework_handler::verdict::kind;

  // converge() explains these stages.
  void converge(service_entry& service);
  std::optional<clearance> review_holds(service_entry& service);
  launch_wish limit_launches(service_entry& service, const service_goal& goal,
                             rollout_plan& plan);
  void follow_instances(service_entry& service);
  void conclude(service_entry& service, const rollout_plan& plan, bool may_end);

  master_source masters_;
  purge_watch purges_;
  bool has_begun_ = false;
  /// Services to look at again; an entry may be outdated.
  std::set<std::pair<timestamp, std::string>> wakeups_;
  /// After a subscription: by when the master has repeated its drains.
  std::optional<timestamp> drains_repeated_by_;
};

} // namespace agora::service
