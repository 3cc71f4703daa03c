// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/kit/api_frontend.hpp"
#include "actors/frameworks/service/api/service_api.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/resources/attributes.hpp"
#include "runtime/security/project_access.hpp"
#include "tests/support/recorded_reply.hpp"

#include <gmock/gmock.h>
#include <spdlog/spdlog.h>

#include <memory>

namespace agora::service {

/// A service machine behind its routes, with a master and agents that the test
/// plays. Every commit is durable at once.
class ServiceTest : public testing::Test {
protected:
  struct agent {
    std::string host;
    double cpus = 8;
    std::string attributes = {};
    v1::AgentFeatures features = {};
    google::protobuf::RepeatedPtrField<v1::Resource> more = {};
  };

  struct answer {
    int status = 0;
    json_value body;
    http_response raw;
  };

  ServiceTest() {
    spdlog::set_level(spdlog::level::warn);
    fail_over();
  }

  /// For an answer that comes later, or is a stream.
  std::shared_ptr<recorded_reply> send(http_request sent) {
    auto reply = std::make_shared<recorded_reply>();
    machine->set_time(now);
    frontend->handle(std::move(sent), reply);
    commit();
    return reply;
  }

  /// Single quotes in `body` stand for double ones.
  answer request(const std::string& method, const std::string& target,
                 std::string body = {}, const http_fields& headers = {}) {
    std::ranges::replace(body, '\'', '"');
    auto response
      = send({method, target, headers, std::move(body), "peer"})->response;
    auto parsed = parse_json(response.body);
    return {response.status, parsed ? *parsed : json_value{}, response};
  }

  json_value get(const std::string& target) {
    return request("GET", target).body;
  }

  /// Creates or updates the app `id`, by force.
  /// @returns the deployment's id.
  std::string put(const std::string& id, const std::string& fields) {
    auto got
      = request("PUT", "/v2/apps" + id + "?force=true", "{" + fields + "}");
    EXPECT_EQ(got.status / 100, 2) << got.raw.body;
    return got.body["deploymentId"].text();
  }

  /// Offers what is free on each agent, if the scheduler wants offers.
  /// @returns the ids of the tasks that it launches.
  std::vector<std::string> offer() {
    v1::scheduler::Event event;
    event.set_type(v1::scheduler::Event::OFFERS);
    for (const auto& one : agents)
      *event.mutable_offers()->add_offers() = offer_of(one);
    launched_.clear();
    if (!suppressed || offered_role != "*")
      machine->handle(event);
    commit();
    return launched_;
  }

  void update(const std::string& task, v1::TaskState state,
              const std::function<void(v1::TaskStatus&)>& more = {}) {
    v1::scheduler::Event event;
    event.set_type(v1::scheduler::Event::UPDATE);
    auto& news = *event.mutable_update()->mutable_status();
    news.mutable_task_id()->set_value(task);
    news.set_state(state);
    news.set_timestamp(static_cast<double>(now) / 1000);
    if (more)
      more(news);
    if (is_terminal(state)) {
      tasks.erase(task);
      killed.erase(task);
    }
    machine->handle(event);
    commit();
  }

  void handle(const v1::scheduler::Event& event) {
    machine->handle(event);
    commit();
  }

  /// The reasons of `agora explain app`, as one text.
  std::string explanation_of(const std::string& id) {
    return to_json(get("/agora/explain" + id)["reasons"]);
  }

  /// Ends a task as an agent does whose architecture its image lacks.
  void refuse_image(const std::string& task, const std::string& architecture) {
    update(task, v1::TASK_FAILED, [&](v1::TaskStatus& news) {
      news.set_reason(v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED);
      news.set_message("this agent's architecture is " + architecture);
    });
  }

  static void take_away(agent& from, const std::string& feature) {
    (*from.features.mutable_missing())[feature] = "install it";
  }

  void report_health(const std::string& task, bool healthy) {
    update(task, v1::TASK_RUNNING, [healthy](auto& news) {
      news.set_healthy(healthy);
    });
  }

  /// Starts what is launched, healthy, and ends what is killed, until nothing
  /// more happens.
  void converge() {
    for (auto is_busy = true; is_busy;) {
      auto started = offer();
      for (const auto& task : started)
        report_health(task, true);
      is_busy = pass_short_waits() || !started.empty() || !killed.empty();
      while (!killed.empty())
        update(std::string{*killed.begin()}, v1::TASK_KILLED);
    }
  }

  /// Lets trials and the search for better offers end.
  /// @returns whether there were any.
  bool pass_short_waits() {
    auto until = machine->view().launches.next_deadline().value_or(now);
    for (const auto& entry : machine->view().context.table.services)
      for (const auto& [id, one] : entry.second.instances)
        if (one.is_available() && !one.is_proven())
          until = std::max(until, one.probe_at);
    auto waits = until > now;
    pass(until - now);
    commit();
    return waits;
  }

  void pass(timestamp milliseconds) {
    now += milliseconds;
    commit();
  }

  /// @param generation Of the cluster; a restore raises it.
  void resubscribe(uint64_t generation = 0) {
    v1::scheduler::Event::Subscribed what;
    what.mutable_framework_id()->set_value("own");
    what.set_generation(generation);
    machine->subscribed(what);
  }

  /// A new scheduler loads what was stored.
  void fail_over(uint64_t generation = 0) {
    machine
      = std::make_unique<service_machine>(++schedulers_, scope, drain_timeout);
    api = std::make_unique<tested_api>(*machine, awaits_master);
    frontend.emplace(node, *machine, *api);
    frontend->set_role({scheduler_role::kind::active});
    frontend->set_loaded();
    machine->set_time(now);
    resubscribe(generation);
    for (const auto& [key, value] : stored)
      ASSERT_FALSE(machine->load(key, value)) << key;
    machine->begin();
    commit();
  }

  std::string outcome_of(const std::string& deployment) {
    return get("/agora/deployments/" + deployment)["state"].text();
  }

  /// How many tasks there are of each value of `key`.
  std::map<std::string, int>
  count_by(std::string (*key)(const v1::TaskInfo&)) const {
    std::map<std::string, int> counts;
    for (const auto& entry : tasks)
      ++counts[key(entry.second)];
    return counts;
  }

  static std::string command_of(const v1::TaskInfo& task) {
    return task.command().value();
  }

  static std::string host_of(const v1::TaskInfo& task) {
    return task.agent_id().value();
  }

  static std::map<std::string, std::string>
  environment_of(const v1::TaskInfo& task) {
    std::map<std::string, std::string> all;
    for (const auto& variable : task.command().environment().variables())
      all[variable.name()] = variable.value();
    return all;
  }

  const std::string with_image = "'container':{'docker':{'image':'web'}}";
  std::vector<agent> agents{{"a"}, {"b"}, {"c"}};
  timestamp now = 1'800'000'000'000;
  std::unique_ptr<service_machine> machine;
  std::unique_ptr<service_api> api;
  std::optional<kit::api_frontend> frontend;
  /// Whether the answer to a change of a child waits for the master.
  bool awaits_master = false;
  /// RECONCILE calls that name tasks.
  size_t reconciliations = 0;
  std::map<std::string, std::string> stored;
  /// Launched and not ended.
  std::map<std::string, v1::TaskInfo> tasks;
  std::set<std::string> killed;
  std::vector<std::string> events;
  /// What goes to the history, serialized.
  std::vector<std::string> recorded;
  std::vector<catalog::Change> catalog_changes;
  bool suppressed = false;
  /// Whether they confirm that the instances on trial run.
  bool agents_answer = true;
  /// Whether they say that each instance listens on all its ports.
  bool agents_list_ports = true;
  /// Of the next scheduler.
  service_scope scope;
  std::chrono::milliseconds drain_timeout = default_drain_timeout;
  kit::node_description node{"services", "127.0.0.1:8080", "test", "master"};
  std::string offered_role = "*";
  std::vector<v1::scheduler::Call> all_calls;
  /// SET_CHILD and REMOVE_CHILD.
  std::vector<v1::scheduler::Call> child_calls;
  std::vector<v1::WriteFiles> file_calls;

private:
  struct tested_api : service_api {
    tested_api(service_machine& served, const bool& flag)
      : service_api(served, ""), defers(flag) {
      // nop
    }

    std::vector<kit::api_route> routes() override {
      auto all = service_api::routes();
      for (auto& route : all) {
        auto is_for_projects = serves_projects(route.handler.run);
        route.handler.run
          = [this, run = route.handler.run](const kit::api_call& call) {
              auto done = run(call);
              if (!defers)
                done.defer = nullptr;
              return done;
            };
        if (is_for_projects)
          route.handler.run = for_projects(std::move(route.handler.run));
      }
      return all;
    }

    const bool& defers;
  };

  v1::Offer offer_of(const agent& one) const {
    auto cpus = one.cpus;
    for (const auto& [id, task] : tasks)
      cpus
        -= host_of(task) == one.host ? task.resources(0).scalar().value() : 0;
    v1::Offer made;
    made.mutable_id()->set_value("offer-" + one.host);
    made.mutable_agent_id()->set_value(one.host);
    made.set_hostname(one.host);
    *made.mutable_features() = one.features;
    made.mutable_allocation_info()->set_role(offered_role);
    *made.mutable_attributes() = *parse_attributes(one.attributes);
    *made.add_resources() = calls::scalar("cpus", cpus);
    *made.add_resources() = calls::scalar("mem", 65'536);
    *made.add_resources() = calls::scalar("disk", 1024);
    auto& ports = *made.add_resources();
    ports.set_name("ports");
    ports.set_type(v1::Value::RANGES);
    ports.mutable_ranges()->add_range()->set_begin(31'000);
    ports.mutable_ranges()->mutable_range(0)->set_end(31'999);
    made.mutable_resources()->MergeFrom(one.more);
    return made;
  }

  void commit() {
    machine->set_time(now);
    machine->settle();
    for (const auto& call : machine->take_calls())
      if (call.has_suppress() || call.has_revive())
        suppressed = call.has_suppress();
    while (auto next = machine->commits().take()) {
      for (auto& [key, value] : next->writes) {
        stored.erase(key);
        if (value)
          stored[key] = *value;
      }
      for (const auto& call : next->calls)
        take_call(call);
      for (const auto& note : next->notes)
        recorded.push_back(note);
      for (const auto& event : next->events) {
        events.push_back(event.type);
        // A copy, so that the event itself is rendered as late as in a
        // scheduler.
        EXPECT_LE(kit::api_event{event}.json().size(), event.bytes())
          << event.type;
        if (event.type == catalog_event_type)
          from_json(event.json(), catalog_changes.emplace_back());
      }
      // Callbacks would be sent over the network.
      if (machine->view().context.table.callbacks.urls().empty())
        api->publish(std::move(next->events));
      for (const auto& reply : next->replies)
        reply();
    }
  }

  void answer_probe(const v1::WriteFiles& probe) {
    v1::scheduler::Event event;
    *event.mutable_files_written()->mutable_task_id() = probe.task_id();
    event.mutable_files_written()->set_request(probe.request());
    machine->handle(event);
    machine->settle();
  }

  void list_ports(const v1::ReadUsage& asked) {
    v1::scheduler::Event event;
    for (const auto& id : asked.task_ids()) {
      auto name = parse_task_id(id.value());
      const auto* service = machine->view().context.table.find(name.service);
      if (service == nullptr || !service->instances.contains(name.instance))
        continue;
      const auto& record = service->instances.at(name.instance).record;
      const auto& app = service->find_config(record.config())->app();
      auto& usage = *event.mutable_usage()->add_tasks();
      *usage.mutable_task_id() = id;
      auto& listeners = *usage.mutable_listeners();
      for (int i = 0; i < record.ports_size(); ++i)
        listeners.add_ports(inner_port(app, record.ports(), i));
    }
    machine->handle(event);
    machine->settle();
  }

  void take_call(const v1::scheduler::Call& call) {
    all_calls.push_back(call);
    if (call.has_set_child() || call.has_remove_child())
      child_calls.push_back(call);
    if (!call.write_files().files().empty())
      file_calls.push_back(call.write_files());
    else if (call.has_write_files() && agents_answer)
      answer_probe(call.write_files());
    if (call.read_usage().with_listeners() && agents_list_ports)
      list_ports(call.read_usage());
    reconciliations += call.reconcile().tasks().empty() ? 0 : 1;
    if (call.has_kill())
      killed.insert(call.kill().task_id().value());
    for (const auto& operation : call.accept().operations()) {
      for (const auto& task :
           operation.has_launch()
             ? operation.launch().task_infos()
             : operation.launch_group().task_group().tasks()) {
        const auto& id = task.task_id().value();
        EXPECT_TRUE(stored.contains("instance/" + parse_task_id(id).instance))
          << id << " was launched before it was stored";
        tasks[id] = task;
        launched_.push_back(id);
      }
    }
  }

  std::vector<std::string> launched_;
  uint64_t schedulers_ = 0;
};

using counts = std::map<std::string, int>;

} // namespace agora::service
