// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/launch/task_needs.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/launch/app_executor.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "runtime/pattern/text_pattern.hpp"

#include <algorithm>
#include <cmath>

namespace agora::service {

namespace {

int64_t thousandths(double amount) {
  return std::llround(amount * 1000);
}

kit::volume_need volume_need_of(const Persistent& wanted) {
  kit::volume_need need{scalar_amount::of_milli(thousandths(wanted.size()))};
  if (wanted.type() != "root")
    need.type = wanted.type() == "mount" ? disk_source::kind::mount
                                         : disk_source::kind::path;
  if (wanted.has_max_size())
    need.max_size = scalar_amount::of_milli(thousandths(wanted.max_size()));
  need.profile = wanted.profile_name();
  if (!wanted.constraints().empty())
    need.allows_root = [all = wanted.constraints()](const std::string& root) {
      return std::ranges::all_of(all, [&](const Constraint& one) {
        auto pattern = compile_pattern(one.value());
        return pattern
               && (*pattern)(root) == (one.operator_() == Constraint::LIKE);
      });
    };
  return need;
}

} // namespace

void add_scalars(kit::scalar_amounts& sum, double cpus, double mem, double disk,
                 uint32_t gpus) {
  sum[0] += thousandths(cpus);
  sum[1] += thousandths(mem);
  sum[2] += thousandths(disk);
  sum[3] += thousandths(gpus);
}

kit::task_needs needs_of(const App& app) {
  kit::task_needs needs;
  add_scalars(needs.scalars, app.cpus(), app.mem(), app.disk(), app.gpus());
  if (app.has_executor()) {
    auto own = executor_resources_of(app);
    add_scalars(needs.scalars, own.cpus(), own.mem(), own.disk());
  }
  for (int i = 0; i < app.port_definitions_size(); ++i)
    if (const auto& port = app.port_definitions(i); takes_host_port(app, i))
      needs.ports.push_back(app.require_ports() ? port.port()
                                                : port.host_port());
  for (const auto& volume : app.container().volumes())
    needs.volumes.push_back(volume_need_of(volume.persistent()));
  needs.shared_volumes = shared_volumes_of(app);
  const auto& roles = app.accepted_resource_roles();
  needs.accepted_roles.assign(roles.begin(), roles.end());
  return needs;
}

void add_process_needs(const App& app, agent_needs& needs) {
  needs.add_container(container_info(app));
  needs.add_user(app.user());
}

void add_network_needs(const App& app, agent_needs& needs) {
  if (has_named_network(app)) {
    v1::ContainerInfo joined;
    add_network(app, {}, joined);
    needs.add_container(joined);
  } else if (has_own_network(app)) {
    needs.features.insert("bridge");
  }
}

std::vector<kit::constraint> constraints_of(const App& app) {
  // The two enumerations have the same order.
  using kind = kit::constraint::kind;
  static_assert(static_cast<kind>(Constraint::Operator_MAX) == kind::is);
  std::vector<kit::constraint> list;
  for (const auto& one : app.constraints())
    list.push_back(
      {one.field_name(), static_cast<kind>(one.operator_()), one.value()});
  return list;
}

std::string describe_constraint(const Constraint& constraint) {
  return constraint.field_name() + ":"
         + Constraint::Operator_Name(constraint.operator_())
         + (constraint.value().empty() ? "" : ":" + constraint.value());
}

} // namespace agora::service
