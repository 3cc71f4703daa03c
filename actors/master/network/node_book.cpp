// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/network/node_book.hpp"

#include "actors/master/network/drain_tracker.hpp"
#include "actors/master/offers/reannouncement.hpp"
#include "runtime/network/address_plan.hpp"
#include "runtime/network/network_keys.hpp"
#include "runtime/validation/network_options.hpp"

#include <algorithm>

namespace agora::network {

namespace {

constexpr const char* not_joined_reason
  = "it has not joined the cluster network yet";

bool lists_cluster_network(const attached_agent& agent) {
  return agent.has_feature(network_feature(cluster_network_name));
}

} // namespace

void node_book::attached(const agent_id& agent) {
  own_networks_.erase(agent);
  if (lists_cluster_network(context_.agents.of(agent)))
    own_networks_.insert(agent);
  if (context_.state.network().settings())
    set_feature(agent);
  await_report(agent);
}

void node_book::await_report(const agent_id& agent) {
  if (context_.state.network().settings())
    awaited_.set(agent, context_.now + agent_answer_timeout);
}

void node_book::take(const agent_id& agent, const Condition& condition) {
  awaited_.erase(agent);
  conditions_[agent] = condition;
  review(agent);
}

void node_book::forget(const agent_id& agent) {
  conditions_.erase(agent);
  own_networks_.erase(agent);
}

Condition node_book::condition_of(const agent_id& agent) const {
  const auto& table = context_.state.network();
  auto found = conditions_.find(agent);
  auto made = found != conditions_.end() ? found->second : Condition{};
  if (has_own_network(agent))
    made.set_problem("its --cni-config-dir has another network called "
                     "`cluster`; rename that one");
  if (!made.problem().empty() || table.find_node(agent.text()) != nullptr)
    return made;
  if (table.nodes().size() >= address_plan{*table.settings()}.subnets_limit())
    made.set_problem(
      "no subnet is left in " + table.settings()->range()
      + "; mark unused agents as gone, or choose a larger range");
  else
    made.set_problem(not_joined_reason);
  return made;
}

bool node_book::set_feature(const agent_id& agent) {
  const auto& known = context_.agents.of(agent);
  if (!known.isolation)
    return false;
  const auto name = network_feature(cluster_network_name);
  auto is_enabled = context_.state.network().settings().has_value();
  auto problem = is_enabled ? condition_of(agent).problem() : std::string{};
  auto has_feature = is_enabled ? problem.empty() : has_own_network(agent);
  auto support = *known.isolation;
  auto& missing = *support.mutable_missing();
  if (std::exchange(missing[name], problem) == problem
      && has_feature == lists_cluster_network(known))
    return false;
  if (problem.empty())
    missing.erase(name);
  auto& features = *support.mutable_features();
  features.erase(std::remove(features.begin(), features.end(), name),
                 features.end());
  if (has_feature)
    support.add_features(name);
  context_.agents.set_isolation(agent, support);
  return true;
}

void node_book::review(const agent_id& agent) {
  if (!set_feature(agent))
    return;
  offers_.rescind_agent(agent);
  unannounced_.insert(agent);
}

void node_book::review_all() {
  context_.state.for_each_agent([this](const agent_record& agent) {
    review(agent.id);
    return true;
  });
}

bool node_book::flush() {
  for (const auto& agent : awaited_.take_due(context_.now))
    if (context_.agents.attached(agent)) {
      conditions_[agent].set_problem(not_joined_reason);
      review(agent);
    }
  auto announced = reannounce(context_, offers_, unannounced_);
  // The revision of frameworks' lists of agents is an index of the log.
  if (announced > 0 && context_.state.network().settings()) {
    cluster::Entry entry;
    entry.mutable_network_changed();
    context_.out.propose(std::move(entry));
  }
  return !unannounced_.empty();
}

} // namespace agora::network
