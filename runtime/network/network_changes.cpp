// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/network/network_changes.hpp"

#include "runtime/security/crypto.hpp"

namespace agora::network {

namespace {

std::map<uint32_t, const Instance*> instances_of(const Service& service) {
  std::map<uint32_t, const Instance*> by_address;
  for (const auto& one : service.instances())
    by_address[one.address()] = &one;
  return by_address;
}

} // namespace

std::optional<Service> change_between(const Service& before,
                                      const Service& after) {
  if (before.number() != after.number()
      || before.record().SerializeAsString()
           != after.record().SerializeAsString())
    return std::nullopt;
  Service change;
  *change.mutable_identity() = after.identity();
  change.set_is_change(true);
  auto left = instances_of(before);
  for (const auto& one : after.instances())
    if (auto old = left.extract(one.address());
        !old || old.mapped()->SerializeAsString() != one.SerializeAsString())
      *change.add_instances() = one;
  for (const auto& entry : left)
    change.add_removed(entry.first);
  return change;
}

Service apply_change(const Service& before, const Service& change) {
  auto all = instances_of(change);
  all.merge(instances_of(before));
  for (auto address : change.removed())
    all.erase(address);
  auto after = before;
  after.clear_instances();
  for (const auto& entry : all)
    *after.add_instances() = *entry.second;
  return after;
}

std::string
nodes_digest(const std::map<std::string, cluster::NetworkNode>& nodes) {
  Update all;
  for (const auto& entry : nodes)
    *all.add_nodes() = entry.second;
  return sha256_of(all.SerializeAsString());
}

} // namespace agora::network
