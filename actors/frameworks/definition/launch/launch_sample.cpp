// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/launch/launch_sample.hpp"

#include "actors/frameworks/definition/launch/task_info.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "runtime/json/json_codec.hpp"

#include <set>

namespace agora::service {

namespace {

json_value sample_json(const google::protobuf::Message& message) {
  auto json = parse_json(to_json(message));
  return json ? std::move(*json) : json_value{};
}

json_value sample_task(App app) {
  app.clear_env();
  app.clear_labels();
  app.clear_args();
  app.clear_init();
  app.clear_port_definitions();
  app.set_cmd("true");
  auto task = task_info(app, {});
  if (has_own_network(app))
    add_network(app, {}, *task.mutable_container());
  task.clear_limits();
  return sample_json(task);
}

} // namespace

json_value launch_sample(const std::string& id, v1::Demand demand,
                         const std::vector<App>& tasks) {
  demand.set_name("sample");
  demand.clear_label();
  json_array volumes;
  for (const auto& task : tasks)
    for (const auto& name : shared_volumes_of(task))
      volumes.emplace_back(name);
  // Such a task states no demand, but the master can still judge its size.
  if (!volumes.empty())
    demand.set_count(1);
  json_value sample = json_object{{"id", id},
                                  {"demand", sample_json(demand)},
                                  {"volumes", std::move(volumes)},
                                  {"tasks", to_json_array(tasks, sample_task)}};
  if (!tasks.empty() && tasks.front().backup().has_to())
    sample.set("repository", tasks.front().backup().to());
  std::set<std::string> lists;
  for (const auto& task : tasks)
    for (const auto& entry : task.http().paths())
      if (entry.second.has_users())
        lists.insert(entry.second.users().secret());
  if (!lists.empty())
    sample.set("user_lists", to_json_array(lists));
  return sample;
}

} // namespace agora::service
