// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/job_machine.hpp"
#include "actors/frameworks/job/state/index_set.hpp"
#include "actors/frameworks/job/state/run_id.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "tests/support/job_definitions.hpp"
#include "tests/support/stated_demands.hpp"

namespace agora::jobs {

using ::testing::ElementsAre, ::testing::HasSubstr, ::testing::IsEmpty;
using v1::TaskStatus, v1::scheduler::Call, v1::scheduler::Event;

/// 2027-01-01T00:00:00Z
inline constexpr timestamp new_year = 1'798'761'600'000;
inline constexpr timestamp one_minute = 60'000;

/// A job_machine with a log that commits at once. The test plays the master.
class JobMachineTest : public ::testing::Test {
protected:
  using task_ids = std::vector<std::string>;

  JobMachineTest() {
    fail_over();
  }

  /// Starts a new scheduler on what is stored.
  void fail_over(timestamp downtime = 0) {
    machine.emplace(++seed, service::task_scope{}, limits);
    machine->set_time(now += downtime);
    Event::Subscribed subscribed;
    subscribed.set_generation(generation);
    take(Call::SET_DEMANDS);
    machine->subscribed(subscribed);
    for (const auto& [key, value] : stored)
      EXPECT_FALSE(machine->load(key, value)) << key;
    machine->begin();
    settle();
  }

  void settle(size_t commits = SIZE_MAX) {
    machine->settle();
    std::ranges::move(machine->take_calls(), std::back_inserter(sent));
    for (; commits > 0 && machine->commits().bytes() > 0; --commits) {
      auto commit = *machine->commits().take();
      for (const auto& [key, value] : commit.writes)
        if (stored.erase(key); value)
          stored[key] = *value;
      std::ranges::move(commit.calls, std::back_inserter(sent));
      std::ranges::move(commit.events, std::back_inserter(events));
    }
  }

  void step_clock(timestamp by) {
    machine->set_time(now += by);
    settle();
  }

  /// Settles only when the machine asks for it.
  void wait(timestamp span) {
    auto end = now + span;
    while (machine->next_deadline().value_or(end + 1) <= end)
      step_clock(std::max<timestamp>(*machine->next_deadline() - now, 1));
    machine->set_time(now = end);
  }

  errc apply(job_change change) {
    findings found;
    auto done = machine->commands().deploy(change, found);
    settle();
    return done ? errc::none : code_of(done.error());
  }

  static job_change::item item(const std::string& id, const std::string& keys) {
    return {valid_job(job_keys("id: " + id + ", " + keys))};
  }

  void deploy(const std::string& id, const std::string& keys = "cpus: 1") {
    EXPECT_EQ(apply({{item(id, keys)}}), errc::none) << id;
  }

  /// The run's id, or the name of the error.
  std::string answer(const result<jobs::Run>& done) {
    settle();
    return done ? done->id() : to_string(code_of(done.error()));
  }

  std::string start(const std::string& job, const std::string& key = {}) {
    return answer(machine->commands().start({job, {}, key}));
  }

  std::string retry(const std::string& run, const std::string& key = {}) {
    return answer(machine->commands().retry(run, key));
  }

  /// Takes the calls of one type out of those that were sent.
  std::vector<Call> take(Call::Type type) {
    std::vector<Call> taken;
    for (auto& call : std::exchange(sent, {}))
      (call.type() == type ? taken : sent).push_back(std::move(call));
    return taken;
  }

  std::set<std::string> take_kills() {
    std::set<std::string> ids;
    for (const auto& call : take(Call::KILL))
      ids.insert(call.kill().task_id().value());
    return ids;
  }

  /// @returns the tasks that were launched on it.
  task_ids offer(double cpus = 100, const std::string& agent = "a1") {
    Event event;
    auto& one = *event.mutable_offers()->add_offers();
    one.mutable_agent_id()->set_value(agent);
    one.set_hostname(agent);
    one.mutable_allocation_info()->set_role("*");
    *one.add_resources() = calls::scalar("cpus", cpus);
    *one.add_resources() = calls::scalar("mem", 1e6);
    return launches_on(event);
  }

  v1::Demand demand(const std::string& job) const {
    return stated_demands(sent).at(job);
  }

  /// Offers room for a job's demand; see room_for().
  task_ids grant(const std::string& job, const std::vector<int>& cpus) {
    return launches_on(room_for(demand(job), cpus));
  }

  void preempt(const std::string& task) {
    report(task, v1::TASK_KILLED, TaskStatus::REASON_CONTAINER_PREEMPTED,
           "preempted for /web");
  }

  task_ids launches_on(const Event& event) {
    handle(event);
    task_ids ids;
    for (const auto& call : take(Call::ACCEPT))
      for (const auto& operation : call.accept().operations())
        for (const auto& task : operation.launch().task_infos())
          tasks[ids.emplace_back(task.task_id().value())] = task;
    return ids;
  }

  /// Expects exactly one launch, and reports it as running.
  std::string launch(const std::string& job, const std::string& agent = "a1") {
    auto ids = offer(100, agent);
    EXPECT_THAT(values(ids, "AGORA_JOB_ID"), ElementsAre(job));
    report(ids.at(0), v1::TASK_RUNNING);
    return ids[0];
  }

  static Event update_of(const std::string& task, v1::TaskState state,
                         TaskStatus::Reason reason = {},
                         const std::string& message = {}) {
    Event event;
    auto& update = *event.mutable_update()->mutable_status();
    update.mutable_task_id()->set_value(task);
    update.set_state(state);
    update.set_reason(reason);
    update.set_message(message);
    return event;
  }

  void report(const std::string& task, v1::TaskState state,
              TaskStatus::Reason reason = {}, const std::string& message = {}) {
    handle(update_of(task, state, reason, message));
  }

  void finish(const std::string& task) {
    report(task, v1::TASK_FINISHED);
  }

  /// @param outputs The content of its output file.
  void finish(const std::string& task, const std::string& outputs) {
    auto event = update_of(task, v1::TASK_FINISHED);
    event.mutable_update()->mutable_status()->set_data(outputs);
    handle(event);
  }

  /// The backfill's id, or the error's text.
  std::string backfill(const backfill_request& request) {
    findings found;
    auto made = machine->commands().backfill(request, found);
    settle();
    return made ? made->id() : text_of(made.error());
  }

  /// The state, and how many times have succeeded, failed and been skipped.
  std::string progress(const std::string& id) const {
    const auto* found = view().backfills.find(id);
    return found == nullptr ? id
                            : jobs::Run::State_Name(found->state()) + " "
                                + std::to_string(found->succeeded()) + " "
                                + std::to_string(found->failed()) + " "
                                + std::to_string(found->skipped());
  }

  void handle(const Event& event) {
    machine->handle(event);
    settle();
    if (always_fails_over)
      fail_over();
  }

  /// The value of a variable in each of the tasks.
  std::vector<std::string> values(const task_ids& ids,
                                  const std::string& name) {
    std::vector<std::string> found;
    for (const auto& id : ids)
      for (const auto& one : tasks.at(id).command().environment().variables())
        if (one.name() == name)
          found.push_back(one.value());
    return found;
  }

  jobs::Run record(const std::string& run) const {
    return find_run(view(), run).value();
  }

  /// The state, or the cause of the end, of each run; oldest first. It reads
  /// them in small pages.
  std::string history(const std::string& job) const {
    std::string text;
    run_query query{.job = job, .limit = 2};
    do {
      auto page = *list_runs(view(), query);
      for (const auto& run : page.runs)
        text.insert(0, (run.has_ended_at() && run.cause() != jobs::Run::NONE
                          ? jobs::Run::Cause_Name(run.cause())
                          : jobs::Run::State_Name(run.state()))
                         + (text.empty() ? "" : " "));
      query.after = page.next;
    } while (!query.after.empty());
    return text;
  }

  job_explanation explain(const std::string& job) const {
    return explain_job(machine->parts(), *view().jobs.find(job));
  }

  const job_context& view() const {
    return machine->view();
  }

  timestamp now = new_year;
  uint64_t seed = 0;
  uint64_t generation = 1;
  job_limits limits;
  bool always_fails_over = false;
  std::map<std::string, std::string> stored;
  std::vector<Call> sent;
  std::vector<kit::api_event> events;
  std::map<std::string, v1::TaskInfo> tasks;
  std::optional<job_machine> machine;
};

} // namespace agora::jobs
