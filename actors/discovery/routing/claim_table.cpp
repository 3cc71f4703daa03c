// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/routing/claim_table.hpp"

namespace agora::discovery {

const std::string* claim_table::rival(const std::string& app,
                                      const std::string& key,
                                      const std::string& terms) const {
  auto found = holders_.find(key);
  if (found == holders_.end())
    return nullptr;
  // All holders have the same terms.
  const auto& holder = *found->second.begin();
  return holder != app && held_.at(holder).at(key) != terms ? &holder : nullptr;
}

void claim_table::take(const std::string& app, const std::string& key,
                       const std::string& terms) {
  held_[app][key] = terms;
  holders_[key].insert(app);
}

const claims& claim_table::held_by(const std::string& app) const {
  static const claims none;
  auto found = held_.find(app);
  return found != held_.end() ? found->second : none;
}

bool claim_table::release(const std::string& app, const claims& kept) {
  auto found = held_.find(app);
  if (found == held_.end())
    return false;
  auto released = std::erase_if(found->second, [&](const auto& claim) {
    if (auto same = kept.find(claim.first);
        same != kept.end() && same->second == claim.second)
      return false;
    auto holders = holders_.find(claim.first);
    holders->second.erase(app);
    if (holders->second.empty())
      holders_.erase(holders);
    return true;
  });
  if (found->second.empty())
    held_.erase(found);
  return released > 0;
}

} // namespace agora::discovery
