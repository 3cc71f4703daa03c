// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/running_totals.hpp"

#include <algorithm>

namespace agora {

void running_totals::add(const json_value& totals) {
  for (const auto& one : totals.items()) {
    auto stored = one["before"].number();
    auto& sum
      = totals_
          .try_emplace(one["unit"].text(), total{one["limit"].number(), stored})
          .first->second;
    auto growth = one["after"].number() - stored;
    for (const auto& name : one["added"].items())
      growth -= sum.added.insert(name.text()).second ? 0 : 1;
    sum.amount += growth;
    // A scheduler that is beyond a limit still takes changes that add nothing.
    if (growth > 0 && sum.amount > sum.limit)
      sum.refused = std::max(sum.refused, sum.amount);
  }
}

std::vector<std::string> running_totals::excesses() const {
  std::vector<std::string> texts;
  for (const auto& [unit, sum] : totals_)
    if (sum.refused > 0)
      texts.push_back("the scheduler would have " + to_json(sum.refused) + " "
                      + unit + "; its limit is " + to_json(sum.limit));
  return texts;
}

} // namespace agora
