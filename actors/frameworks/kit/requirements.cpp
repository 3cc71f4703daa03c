// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/requirements.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <array>

namespace agora::kit {

namespace {

/// Field 6 with one stray byte. It is an empty ClaimRecord, but no valid
/// DeploymentRecord, which is what releases without claims expect there.
constexpr auto empty_claim = "\x32\x01\xff";

struct feature_key {
  std::string_view which;
  const char* key;
};

/// A new feature gets the key "requires/NAME": every release refuses a kind of
/// key that it does not know. That would also stop the release that has the
/// first eight features but not this table, so their keys are those of the
/// services' claims, which came with them. All features in this table are
/// stored with the value empty_claim.
constexpr auto feature_keys = std::to_array<feature_key>({
  {feature::named_networks,
   "deployment/claim/upgrade this scheduler for named networks"},
  {"executors", "deployment/claim/upgrade this scheduler for executors"},
  {feature::disks,
   "deployment/claim/upgrade this scheduler for mount and path disks"},
  {feature::read_only_volumes,
   "deployment/claim/upgrade this scheduler for read-only volumes"},
  {"pull-config", "deployment/claim/upgrade this scheduler for pullConfig"},
  {"shared-cgroups",
   "deployment/claim/upgrade this scheduler for legacySharedCgroups"},
  {feature::docker_parameters,
   "deployment/claim/upgrade this scheduler for Docker parameters"},
  {feature::inferred_definitions,
   "deployment/claim/upgrade this scheduler for inferred definitions"},
  {"canary", "requires/canary"},
  {"canary-criteria", "requires/canary-criteria"},
  {"autoscale", "requires/autoscale"},
  {"preemption", "requires/preemption"},
});

/// The key and the value that are stored while a feature is in use.
std::pair<std::string, std::string> stored_feature(std::string_view which) {
  const auto* found
    = std::ranges::find(feature_keys, which, &feature_key::which);
  if (found != feature_keys.end())
    return {found->key, empty_claim};
  return {"requires/" + std::string{which}, "1"};
}

} // namespace

requirements::requirements(commit_queue& commits, feature_set declared)
  : commits_(commits) {
  declared.insert(feature::found_by_code.begin(), feature::found_by_code.end());
  for (auto which : declared)
    known_.emplace(stored_feature(which).first, which);
}

bool requirements::load(const std::string& key) {
  auto found = known_.find(key);
  if (found != known_.end())
    users_.try_emplace(found->second);
  return found != known_.end();
}

void requirements::note(const std::string& record, const feature_set& needed) {
  for (auto& [which, users] : users_)
    if (!needed.contains(which))
      users.erase(record);
  for (auto which : needed)
    if (!users_.contains(which)) {
      auto [key, value] = stored_feature(which);
      // Otherwise this release could not load its own state.
      AGORA_CHECK(known_.contains(key));
      commits_.write(key, value);
    }
  note_loaded(record, needed);
}

void requirements::note_loaded(const std::string& record,
                               const feature_set& needed) {
  for (auto which : needed)
    users_[which].insert(record);
}

void requirements::erase_unused() {
  std::erase_if(users_, [this](const auto& entry) {
    if (entry.second.empty())
      commits_.write(stored_feature(entry.first).first, std::nullopt);
    return entry.second.empty();
  });
}

} // namespace agora::kit
