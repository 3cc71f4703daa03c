// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/role_config.hpp"

#include <cmath>

namespace agora {

result<quota_limits> limits_from_wire(const wire_amounts& from) {
  constexpr size_t names_limit = 64;
  if (from.size() > names_limit)
    return fail(errc::invalid_resources, "more than 64 resources are named");
  quota_limits made;
  // In order, so that every replica finds the same error.
  for (const auto& [name, units] :
       std::map<std::string, double>(from.begin(), from.end())) {
    if (auto named = resources::of(name, scalar_amount{}); !named)
      return std::move(named.error());
    auto amount = scalar_amount::from_double(units);
    if (!amount)
      return fail(errc::invalid_resources,
                  name + ": " + text_of(amount.error()));
    made.emplace(name, amount->milli());
  }
  return made;
}

result<quantities> quantities_from_wire(const wire_amounts& from) {
  auto amounts = limits_from_wire(from);
  if (!amounts)
    return std::move(amounts.error());
  quantities made;
  for (const auto& [name, milli] : *amounts)
    made.add(name, milli);
  return made;
}

void amounts_to_wire(const quota_limits& from, wire_amounts& to) {
  for (const auto& [name, milli] : from)
    to[name] = scalar_amount::of_milli(milli).to_double();
}

void amounts_to_wire(const quantities& from, wire_amounts& to) {
  from.for_each([&](std::string_view name, int64_t milli) {
    to[std::string{name}] = scalar_amount::of_milli(milli).to_double();
  });
}

result<int64_t> weight_from_wire(double weight) {
  if (weight >= 0.001 && weight * 1000 <= resource_share::weight_milli_limit)
    return static_cast<int64_t>(std::llround(weight * 1000));
  return fail(errc::invalid_argument, "a weight must be from 0.001 to 1000000");
}

} // namespace agora
