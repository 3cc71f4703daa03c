// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/offer_balance.hpp"

#include "runtime/resources/port_history.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"

#include <algorithm>
#include <cmath>

namespace agora::service {

namespace {

int64_t thousandths(double amount) {
  return std::llround(amount * 1000);
}

/// `Resources` is any message with cpus, mem and disk.
template <class Resources>
void add_scalars(scalar_amounts& sum, const Resources& part, uint32_t gpus) {
  sum[0] += thousandths(part.cpus());
  sum[1] += thousandths(part.mem());
  sum[2] += thousandths(part.disk());
  sum[3] += thousandths(gpus);
}

/// 0 if any host port will do.
uint32_t required_port(const App& app, const PortDefinition& port) {
  return app.require_ports() ? port.port() : port.host_port();
}

ranges single_port(uint64_t port) {
  return *ranges::from_intervals({{port, port}});
}

ranges host_ports_in(const resources& pool) {
  return pool.ports().intersected(*ranges::from_intervals({{1, UINT16_MAX}}));
}

scalar_amounts scalars_in(const resources& pool) {
  scalar_amounts amounts{};
  for (size_t i = 0; i < amounts.size(); ++i)
    amounts.at(i) = pool.scalar(scalar_names.at(i)).milli();
  return amounts;
}

} // namespace

scalar_amounts scalars_of(const Spec& spec) {
  scalar_amounts sum{};
  if (spec.has_pod())
    add_scalars(sum, spec.pod().executor_resources(), 0);
  else
    add_scalars(sum, spec.app(), spec.app().gpus());
  for (const auto& container : spec.pod().containers())
    add_scalars(sum, container.resources(), container.resources().gpus());
  return sum;
}

scalar_amounts with_volumes(scalar_amounts needed, const App& app) {
  for (const auto& volume : app.container().volumes())
    needed[2] += thousandths(volume.persistent().size());
  return needed;
}

resources bundle_of(const scalar_amounts& needed,
                    const std::vector<uint32_t>& ports) {
  resources made;
  for (size_t i = 0; i < needed.size(); ++i)
    made += *resources::of(scalar_names.at(i),
                           scalar_amount::of_milli(needed.at(i)));
  ranges numbers;
  for (auto port : ports)
    numbers = numbers.united(single_port(port));
  made += *resources::of("ports", std::move(numbers));
  return made;
}

bool ports_fit(const App& app, const std::vector<uint32_t>& ports) {
  return std::ranges::equal(app.port_definitions(), ports,
                            [&](const PortDefinition& wanted, uint32_t port) {
                              return required_port(app, wanted) == 0
                                     || required_port(app, wanted) == port;
                            });
}

offer_balance::offer_balance(const v1::Offer& offer)
  : freed_ports_(offer.freed_ports().begin(), offer.freed_ports().end()) {
  if (auto all = resources_from_wire(offer.resources())) {
    common_ = all->filtered(is_common_property);
    owned_ = all->minus_saturated(common_);
  }
}

resources offer_balance::usable(const App& app) const {
  const auto& accepted = app.accepted_resource_roles();
  return common_.filtered([&](const resource_tag& tag) {
    return accepted.empty()
           || std::ranges::count(accepted, tag.is_reserved() ? tag.role() : "*")
                > 0;
  });
}

scalar_amounts offer_balance::scalars(const App& app) const {
  return scalars_in(usable(app));
}

shortages offer_balance::missing(const App& app,
                                 const scalar_amounts& needed) const {
  auto pool = usable(app);
  auto offered = scalars_in(pool);
  auto ports = host_ports_in(pool);
  shortages lacking;
  for (size_t i = 0; i < needed.size(); ++i)
    lacking[static_cast<size_t>(shortage::cpus) + i] = offered[i] < needed[i];
  lacking[static_cast<size_t>(shortage::ports)]
    = ports.count() < static_cast<size_t>(app.port_definitions_size())
      || std::ranges::any_of(app.port_definitions(), [&](const auto& port) {
           return required_port(app, port) != 0
                  && !ports.contains(required_port(app, port));
         });
  return lacking;
}

allotment offer_balance::take(const App& app, const scalar_amounts& needed,
                              std::mt19937_64& random,
                              const std::vector<uint32_t>& kept) {
  auto pool = usable(app);
  auto free = host_ports_in(pool);
  allotment made;
  for (const auto& port : app.port_definitions())
    if (made.ports.emplace_back(required_port(app, port)) != 0)
      free = free.without(single_port(made.ports.back()));
  for (size_t i = 0; i < std::min(kept.size(), made.ports.size()); ++i)
    if (made.ports[i] == 0 && free.contains(kept[i]))
      free = free.without(single_port(made.ports[i] = kept[i]));
  for (auto& port : made.ports) {
    if (port != 0)
      continue;
    port = least_recent_port(free, freed_ports_, random());
    free = free.without(single_port(port));
  }
  made.amount
    = pick_from(pool, bundle_of(needed, made.ports)).value_or(resources{});
  common_ -= made.amount;
  return made;
}

std::optional<resource_tag> offer_balance::take_disk(const App& app,
                                                     scalar_amount size) {
  std::optional<resource_tag> found;
  usable(app).for_each_part([&](std::string_view name,
                                const resource_value& value,
                                const resource_tag& tag) {
    if (name == "disk" && contains(value, size))
      found = tag;
  });
  if (found)
    common_ -= *resources::of("disk", size, *found);
  return found;
}

} // namespace agora::service
