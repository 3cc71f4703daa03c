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
  feature which;
  const char* key;
  const char* value = empty_claim;
};

/// A new feature gets the key "requires/NAME": every release refuses a kind of
/// key that it does not know. That would also stop the release that has the
/// first eight features but not this table, so their keys are those of the
/// services' claims, which came with them.
constexpr auto feature_keys = std::to_array<feature_key>({
  {feature::named_networks,
   "deployment/claim/upgrade this scheduler for named networks"},
  {feature::executors, "deployment/claim/upgrade this scheduler for executors"},
  {feature::disks,
   "deployment/claim/upgrade this scheduler for mount and path disks"},
  {feature::read_only_volumes,
   "deployment/claim/upgrade this scheduler for read-only volumes"},
  {feature::pull_config,
   "deployment/claim/upgrade this scheduler for pullConfig"},
  {feature::shared_cgroups,
   "deployment/claim/upgrade this scheduler for legacySharedCgroups"},
  {feature::docker_parameters,
   "deployment/claim/upgrade this scheduler for Docker parameters"},
  {feature::inferred_definitions,
   "deployment/claim/upgrade this scheduler for inferred definitions"},
  {feature::canary, "requires/canary"},
  {feature::canary_criteria, "requires/canary-criteria"},
  {feature::autoscale, "requires/autoscale"},
  {feature::sleep, "requires/sleep", "1"},
  {feature::volume_changes, "requires/volume-changes", "1"},
  {feature::preemption, "requires/preemption"},
  {feature::demands, "requires/demands", "1"},
  {feature::external_volumes, "requires/external-volumes", "1"},
  {feature::backups, "requires/backups", "1"},
  {feature::backup_trials, "requires/backup-trials", "1"},
  {feature::cluster_network, "requires/cluster-network", "1"},
  {feature::pipelines, "requires/pipelines", "1"},
  {feature::compose, "requires/compose", "1"},
});

const feature_key& key_of(feature which) {
  const auto* found
    = std::ranges::find(feature_keys, which, &feature_key::which);
  AGORA_CHECK(found != feature_keys.end());
  return *found;
}

} // namespace

bool requirements::load(const std::string& key) {
  const auto* found = std::ranges::find_if(feature_keys, [&](const auto& one) {
    return key == one.key;
  });
  if (found != feature_keys.end())
    users_.try_emplace(found->which);
  return found != feature_keys.end();
}

void requirements::note(const std::string& record, const feature_set& needed) {
  for (auto& [which, users] : users_)
    if (!needed.contains(which))
      users.erase(record);
  for (auto which : needed)
    if (!users_.contains(which))
      commits_.write(key_of(which).key, key_of(which).value);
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
      commits_.write(key_of(entry.first).key, std::nullopt);
    return entry.second.empty();
  });
}

} // namespace agora::kit
