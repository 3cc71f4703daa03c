// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/offer_balance.hpp"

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
  return app.require_ports() ? port.port() : 0;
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

offer_balance::offer_balance(const v1::Offer& offer) {
  for (const auto& resource : offer.resources()) {
    for (size_t i = 0; i < scalar_names.size(); ++i)
      if (resource.name() == scalar_names.at(i))
        scalars_.at(i) += thousandths(resource.scalar().value());
    if (resource.name() != "ports")
      continue;
    for (const auto& range : resource.ranges().range()) {
      const port_range usable{std::max<uint64_t>(range.begin(), 1),
                              std::min<uint64_t>(range.end(), UINT16_MAX)};
      if (usable.first > usable.last)
        continue;
      ports_.push_back(usable);
      port_count_ += usable.last - usable.first + 1;
    }
  }
}

bool offer_balance::has_port(uint64_t port) const {
  return std::ranges::any_of(ports_, [port](const port_range& range) {
    return range.first <= port && port <= range.last;
  });
}

shortages offer_balance::missing(const App& app,
                                 const scalar_amounts& needed) const {
  shortages lacking;
  for (size_t i = 0; i < needed.size(); ++i)
    lacking[static_cast<size_t>(shortage::cpus) + i] = scalars_[i] < needed[i];
  lacking[static_cast<size_t>(shortage::ports)]
    = port_count_ < static_cast<size_t>(app.port_definitions_size())
      || std::ranges::any_of(app.port_definitions(), [&](const auto& port) {
           return required_port(app, port) != 0 && !has_port(port.port());
         });
  return lacking;
}

void offer_balance::take_port(uint64_t port) {
  auto range = std::ranges::find_if(ports_, [port](const port_range& one) {
    return one.first <= port && port <= one.last;
  });
  auto whole = *range;
  ports_.erase(range);
  if (whole.first < port)
    ports_.push_back({whole.first, port - 1});
  if (port < whole.last)
    ports_.push_back({port + 1, whole.last});
  --port_count_;
}

std::vector<uint32_t> offer_balance::take(const App& app,
                                          const scalar_amounts& needed,
                                          std::mt19937_64& random) {
  for (size_t i = 0; i < needed.size(); ++i)
    scalars_[i] -= needed[i];
  std::vector<uint32_t> taken;
  for (const auto& port : app.port_definitions())
    if (taken.emplace_back(required_port(app, port)) != 0)
      take_port(port.port());
  for (auto& port : taken) {
    if (port != 0)
      continue;
    const auto& range = ports_[random() % ports_.size()];
    port = static_cast<uint32_t>(range.first
                                 + random() % (range.last - range.first + 1));
    take_port(port);
  }
  return taken;
}

} // namespace agora::service
