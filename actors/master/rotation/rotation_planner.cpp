// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/rotation/rotation_planner.hpp"

#include <algorithm>

namespace agora {

namespace {

using session::Rotation;

struct step_review {
  const Rotation& rotation;
  const rotation_facts& facts;
  rotation_plan plan = {};
  /// It waits for something that `force` does not skip.
  bool is_blocked = false;

  bool has_followed(const rotation_node& node) const {
    const auto* report = node.report;
    if (report == nullptr)
      return false;
    if (rotation.step() == Rotation::DISTRIBUTE)
      return report->stored_key() == rotation.new_key();
    if (rotation.step() == Rotation::RENEW)
      return !report->has_issuer() || report->issuer() == facts.new_ca;
    return std::ranges::count(report->trusted(), facts.old_ca) == 0;
  }

  const char* lack_of(const rotation_node& node) const {
    if (!node.is_connected)
      return " is not connected";
    if (node.report == nullptr)
      return " has not reported yet";
    if (rotation.step() == Rotation::DISTRIBUTE)
      return " has not stored the new key";
    return rotation.step() == Rotation::RENEW
             ? " has a certificate of the old CA"
             : " still trusts the old CA";
  }

  void block(std::string reason) {
    is_blocked = true;
    plan.waiting_for.push_back(std::move(reason));
  }

  void review_masters() {
    size_t followed = 0;
    for (const auto& master : facts.masters) {
      if (has_followed(master)) {
        ++followed;
      } else if (rotation.step() == Rotation::DISTRIBUTE) {
        plan.waiting_for.push_back(master.name + lack_of(master));
        plan.left_out.push_back(
          master.name + ": copy security/cluster.key from another master");
      } else if (master.is_connected) {
        // One that is away has the key, and switches when it returns.
        plan.waiting_for.push_back(master.name + lack_of(master));
      }
    }
    if (2 * followed <= facts.masters.size())
      block("a majority of masters");
  }

  void review_other_nodes() {
    constexpr const char* rejoin
      = ": restart it with --join and a new join token";
    for (const auto& server : facts.servers)
      if (!has_followed(server)) {
        plan.waiting_for.push_back(server.name + lack_of(server));
        plan.left_out.push_back(server.name + ": restart it");
      }
    for (size_t i = 0; i < facts.agents.size(); ++i) {
      const auto& agent = facts.agents[i];
      if (has_followed(agent))
        continue;
      plan.waiting_for.push_back(agent.name + lack_of(agent));
      plan.left_out.push_back(agent.name + rejoin);
      if (agent.is_connected)
        plan.agents_to_ask.push_back(i);
    }
    for (const auto& name : facts.unreachable_agents)
      plan.left_out.push_back(name + rejoin);
    if (!facts.is_settled)
      block("nodes to report to the new leader");
  }

  void review_old_key() {
    if (facts.secrets_to_reseal > 0)
      block("secrets to encrypt again: "
            + std::to_string(facts.secrets_to_reseal));
    if (!facts.keeps_admin)
      block("another administrator's token: agora token create --level admin");
    for (const auto& one : facts.dependants) {
      plan.waiting_for.push_back(one);
      plan.left_out.push_back(one);
    }
  }
};

} // namespace

rotation_plan plan_rotation(const Rotation& rotation,
                            const rotation_facts& facts) {
  step_review review{rotation, facts};
  auto is_first = rotation.step() == Rotation::DISTRIBUTE;
  review.review_masters();
  if (rotation.step() == Rotation::RENEW)
    review.review_old_key();
  if (!is_first)
    review.review_other_nodes();
  auto plan = std::move(review.plan);
  // Trusting the old CA for longer locks nobody out.
  if (rotation.step() == Rotation::RETIRE)
    plan.left_out.clear();
  auto is_forced
    = rotation.options().force() && facts.is_stalled && !review.is_blocked;
  auto is_held = is_first && rotation.options().prepare();
  plan.advances = !is_held && (plan.waiting_for.empty() || is_forced);
  return plan;
}

} // namespace agora
