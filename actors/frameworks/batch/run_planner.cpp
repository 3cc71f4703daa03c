// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/run_planner.hpp"

#include "actors/frameworks/batch/task_request.hpp"
#include "actors/scheduler/offer_pool.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/contract/assigned_ports.hpp"
#include "runtime/validation/container_options.hpp"

#include <algorithm>

namespace agora {

namespace {

void confine(v1::TaskInfo& task, const run_options& options, double mem) {
  task.mutable_streams()->set_overflow(v1::TaskStreams::WAIT_FOR_READER);
  if (options.attach_input)
    task.mutable_streams()->set_open_input(true);
  if (options.container.has_type())
    *task.mutable_container() = options.container;
  if (options.isolated)
    (*task.mutable_limits())["mem"].set_value(mem);
  if (options.cpus_limit > 0)
    (*task.mutable_limits())["cpus"].set_value(options.cpus_limit);
  if (options.disk > 0)
    *task.add_resources() = calls::scalar("disk", options.disk);
}

bool add_any_port(const offer_pool& pool, v1::TaskInfo& task) {
  auto offered = pool.left().ports();
  if (offered.empty())
    return false;
  auto& ports = *task.add_resources();
  ports.set_name("ports");
  ports.set_type(v1::Value::RANGES);
  auto& range = *ports.mutable_ranges()->add_range();
  range.set_begin(offered.intervals().front().first);
  range.set_end(range.begin());
  auto& label = *task.mutable_labels()->add_labels();
  label.set_key(assigned_ports_label);
  label.set_value(std::to_string(range.begin()));
  return true;
}

} // namespace

v1::TaskInfo unplaced_task(const run_options& options) {
  v1::TaskInfo task;
  task.set_name(options.name);
  task_request{options.size, options.precedence}.apply_to(task);
  confine(task, options,
          static_cast<double>(options.size.mem_mib_milli) / 1000);
  auto& command = *task.mutable_command();
  command.set_shell(false);
  // The words are arguments of an image's entrypoint.
  if (!has_image(options.container) && !options.command.empty())
    command.set_value(options.command.front());
  command.mutable_arguments()->Assign(options.command.begin(),
                                      options.command.end());
  for (auto& [name, value] : options.env) {
    auto& variable = *command.mutable_environment()->add_variables();
    variable.set_name(name);
    variable.set_value(value);
  }
  for (const auto& [name, secret] : options.secrets) {
    auto& variable = *command.mutable_environment()->add_variables();
    variable.set_name(name);
    variable.set_type(v1::Environment::Variable::SECRET);
    variable.mutable_secret()->set_type(v1::Secret::REFERENCE);
    variable.mutable_secret()->mutable_reference()->set_name(secret);
  }
  return task;
}

bool needs_demand(const run_options& options) {
  return options.gang > 0
         || task_request{options.size, options.precedence}.needs_demand();
}

v1::Demand run_demand(const run_options& options) {
  auto demand = task_request{options.size, options.precedence}.to_demand(
    options.name, std::max(options.gang, 1U));
  *demand.mutable_resources() = unplaced_task(options).resources();
  if (options.gang > 0) {
    demand.set_all_or_none(true);
    demand.set_any_ports(1);
  }
  return demand;
}

std::vector<placed_rank> plan_run(const run_options& options,
                                  const std::vector<const v1::Offer*>& offers,
                                  const std::string& id) {
  const auto unplaced = unplaced_task(options);
  auto is_gang = options.gang > 0;
  std::vector<placed_rank> ranks;
  for (const auto* offer : offers) {
    offer_pool pool{*offer};
    for (;;) {
      auto task = unplaced;
      if ((is_gang && !add_any_port(pool, task)) || !pool.assign(task))
        break;
      task.mutable_task_id()->set_value(
        is_gang ? id + ".rank-" + std::to_string(ranks.size()) : id);
      *task.mutable_agent_id() = offer->agent_id();
      ranks.push_back({offer, std::move(task)});
      if (ranks.size() >= options.gang)
        return ranks;
    }
  }
  return {};
}

} // namespace agora
