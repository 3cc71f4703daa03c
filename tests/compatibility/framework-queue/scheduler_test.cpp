// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/testing/fault_run.hpp"

#include "scheduler.hpp"

using namespace agora;
using namespace agora::simulation;

namespace {

/// Adds items while schedulers, masters, agents and the network fail.
class queue_workload : public workload {
public:
  explicit queue_workload(test_cluster& cluster)
    : cluster_(cluster), queue_(cluster, queue_framework()) {
    cluster.script([this](const launched_task& task) {
      tasks_[task.process.command].push_back(task.task.text());
      return task_behavior::ends_after(std::chrono::seconds{3});
    });
  }

  void step(size_t number) override {
    // The id is also the command, by which the script knows the item.
    auto id = "item-" + std::to_string(number);
    auto body = to_json(json_object{{"command", id}});
    // After a 503 the item may or may not exist.
    if (queue_.request("PUT", "/items/" + id, body).status == 201)
      acknowledged_.push_back(id);
  }

  std::string check() override {
    for (const auto& id : acknowledged_) {
      auto state = queue_.get("/items/" + id)["state"].text();
      if (state.empty())
        return id + " was acknowledged, and is gone";
      if (state == "done")
        done_.try_emplace(id, tasks_[id].size());
      else if (done_.contains(id))
        return id + " was done, and no longer is";
    }
    for (const auto& [id, starts] : done_) {
      if (!has_finished(id))
        return id + " is done, but none of its tasks has finished";
      if (tasks_[id].size() > starts)
        return id + " ran again after it was done";
    }
    return {};
  }

  std::string check_done() override {
    for (const auto& id : acknowledged_)
      if (!done_.contains(id))
        return id + " is " + to_json(queue_.get("/items/" + id));
    return acknowledged_.empty() ? "no item was acknowledged" : "";
  }

private:
  bool has_finished(const std::string& id) {
    for (const auto& task : tasks_[id])
      if (cluster_.task(task).value().state == v1::TASK_FINISHED)
        return true;
    return false;
  }

  test_cluster& cluster_;
  test_framework queue_;
  std::vector<std::string> acknowledged_;
  /// By item: the tasks that have started.
  std::map<std::string, std::vector<std::string>> tasks_;
  /// By item: how many those were when it was first seen done.
  std::map<std::string, size_t> done_;
};

} // namespace

int main() {
  return run_with_faults<queue_workload>().passed ? 0 : 1;
}
