// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/nesting/watch_handler.hpp"

#include "actors/master/state/framework_reports.hpp"
#include "runtime/validation/claimed_networks.hpp"

namespace agora {

namespace {

constexpr std::chrono::seconds counts_interval{1};

/// Tasks that a snapshot looks at in one turn.
constexpr size_t snapshot_slice = 5'000;

/// A larger task counts as several, so that a slice stays within 4 MiB.
constexpr size_t bytes_per_task = 400;

} // namespace

watch_handler::report& watch_handler::report_for(session_number session) {
  constexpr int items_per_event = 100;
  constexpr int grant_weight = 10;
  auto& events = context_.out.schedulers[session];
  if (!events.empty() && events.back().has_frameworks()) {
    auto& last = *events.back().mutable_frameworks();
    if (last.frameworks_size() + last.tasks_size()
            + last.placements().tasks_size() + last.placements().agents_size()
            + grant_weight * last.grants_size()
          < items_per_event
        && !last.ends_snapshot())
      return last;
  }
  return *context_.out.to_scheduler(session, v1::scheduler::Event::FRAMEWORKS)
            .mutable_frameworks();
}

void watch_handler::drop_ended_watches() {
  std::erase_if(cluster_, [this](const auto& entry) {
    return context_.frameworks.session_of(entry.first) != entry.second.session;
  });
  std::erase_if(balancers_, [this](const auto& entry) {
    return !context_.open_sessions.contains(entry.first);
  });
}

void watch_handler::begin(const framework_id& watcher, const call_origin& from,
                          const v1::scheduler::Call::WatchFrameworks& asked) {
  auto whole_cluster = asked.whole_cluster();
  if (asked.with_placements() && !whole_cluster)
    return context_.out.refuse_call(
      from, v1::scheduler::Call::WATCH_FRAMEWORKS,
      fail(errc::invalid_argument, "with_placements needs whole_cluster"));
  parents_.erase(watcher);
  cluster_.erase(watcher);
  drop_ended_watches();
  if (whole_cluster && cluster_.size() >= cluster_watches_limit) {
    // It must still be able to heal its children.
    whole_cluster = false;
    context_.out.refuse_call(
      from, v1::scheduler::Call::WATCH_FRAMEWORKS,
      fail(errc::limit_reached, "too many frameworks watch the whole cluster; "
                                "only children are reported"));
  }
  context_.out.to_scheduler(from.session, v1::scheduler::Event::FRAMEWORKS)
    .mutable_frameworks()
    ->set_begins_snapshot(true);
  auto add = [&](const framework_record& one) {
    if (!one.has_ended())
      *report_for(from.session).add_frameworks()
        = describe_framework(context_, one);
    return true;
  };
  if (whole_cluster) {
    counts_.clear();
    report_grants();
    for (const auto& entry : grants_)
      *report_for(from.session).add_grants() = entry.second;
    context_.state.for_each_framework(add);
    if (asked.with_placements())
      report_agents(from.session);
    return continue_snapshot(cluster_[watcher]
                             = {from.session, asked.with_placements()});
  }
  for (const auto& entry : context_.state.find_framework(watcher)->children)
    add(*entry.second);
  networks_.erase(watcher);
  report_networks(watcher, from.session);
  report_for(from.session).set_ends_snapshot(true);
  parents_[watcher] = from.session;
}

status watch_handler::begin_for_balancer(session_number session) {
  if (auto denied
      = authorize(context_.principal_of(session), permission::balance)) {
    context_.audit_refusal(session, "watch_frameworks", "placements", denied);
    return denied;
  }
  drop_ended_watches();
  if (balancers_.size() >= balancer_watches_limit)
    return fail(errc::limit_reached, "too many balancers watch the placements");
  context_.out.to_scheduler(session, v1::scheduler::Event::FRAMEWORKS)
    .mutable_frameworks()
    ->set_begins_snapshot(true);
  context_.state.for_each_framework([&](const framework_record& one) {
    if (!one.has_ended())
      report_to_balancer(session, one);
    return true;
  });
  report_agents(session);
  balancers_[session] = {session, true};
  return {};
}

void watch_handler::report_to_balancer(session_number session,
                                       const framework_record& framework) {
  auto& added = *report_for(session).add_frameworks()
    = describe_framework(context_, framework);
  // It holds a definition, which a balancer's token may not read.
  if (added.has_lineage())
    added.mutable_lineage()->clear_recovery_data();
}

void watch_handler::report_agents(session_number session) {
  // Without the list, a balancer cannot tell that there are no agents.
  report_for(session).mutable_placements();
  context_.state.for_each_agent([&](const agent_record& one) {
    report_placement(session, one.id);
    return true;
  });
}

void watch_handler::continue_snapshot(cluster_watch& watch) {
  auto from = std::exchange(watch.next_task, std::nullopt).value_or(task_key{});
  auto left = snapshot_slice;
  context_.state.for_each_framework([&](const framework_record& one) {
    auto has_catalog = has_own_catalog(one);
    if (one.id < from.framework || (has_catalog && !watch.with_placements))
      return true;
    for (auto at = one.tasks.lower_bound(
           one.id == from.framework ? from.task.text() : "");
         at != one.tasks.end(); ++at) {
      if (left-- == 0) {
        watch.next_task = task_key{one.id, task_id{at->first}};
        return false;
      }
      if (watch.with_placements)
        report_placement(watch.session, at->second.key());
      if (has_catalog || balancers_.contains(watch.session))
        continue;
      if (auto found = describe_discovered(context_, at->second)) {
        left -= std::min(left, found->ByteSizeLong() / bytes_per_task);
        *report_for(watch.session).add_tasks() = std::move(*found);
      }
    }
    return true;
  });
  if (!watch.next_task)
    report_for(watch.session).set_ends_snapshot(true);
}

void watch_handler::report_framework(const framework_id& id) {
  const auto* record = context_.state.find_framework(id);
  if (record == nullptr)
    return;
  auto tell = [&](session_number session) {
    *report_for(session).add_frameworks()
      = describe_framework(context_, *record);
  };
  // Its counts are sent again, in case they change back before the next look.
  counts_.erase(id);
  for (const auto& entry : cluster_)
    tell(entry.second.session);
  for (const auto& entry : balancers_)
    report_to_balancer(entry.first, *record);
  if (!record->lineage)
    return;
  if (auto parent
      = parents_.find(id_of<framework_id>(record->lineage->parent_id()));
      parent != parents_.end()
      && context_.frameworks.session_of(parent->first) == parent->second)
    tell(parent->second);
}

void watch_handler::report_task(const task_key& key, bool has_ended) {
  const auto* owner = context_.state.find_framework(key.framework);
  if (owner == nullptr || owner->has_ended() || has_own_catalog(*owner))
    return;
  std::optional<v1::DiscoveredTask> found;
  if (const auto* task = context_.state.find_task(key)) {
    found = describe_discovered(context_, *task);
  } else if (has_ended) {
    // It went straight to the history.
    found.emplace().set_ended(true);
    found->mutable_framework_id()->set_value(key.framework.text());
    found->mutable_task_id()->set_value(key.task.text());
  }
  for (const auto& entry : cluster_)
    if (found)
      *report_for(entry.second.session).add_tasks() = *found;
}

void watch_handler::report_placement(session_number session,
                                     const task_key& key) {
  std::optional<v1::Placements::Task> found;
  if (const auto* task = context_.state.find_task(key)) {
    found = describe_placement(*task);
  } else {
    found.emplace().set_framework_id(key.framework.text());
    found->set_task_id(key.task.text());
  }
  if (found)
    *report_for(session).mutable_placements()->add_tasks() = std::move(*found);
}

void watch_handler::report_placement(session_number session,
                                     const agent_id& agent) {
  *report_for(session).mutable_placements()->add_agents()
    = describe_placement(context_, agent);
}

void watch_handler::report_placements(session_number session,
                                      const applied_entry& what) {
  if (what.attached)
    report_placement(session, what.attached->agent);
  if (what.agent_changed)
    report_placement(session, what.agent_changed->agent);
  for (const auto& agent : what.evicted_agents)
    report_placement(session, agent);
  for (const auto& started : what.started)
    report_placement(session, started.key);
  for (const auto& change : what.transitions)
    if (change.became_terminal || change.from == v1::TASK_UNREACHABLE
        || change.to == v1::TASK_UNREACHABLE
        || has_named_address(change.status))
      report_placement(session, change.key);
}

void watch_handler::applied(const applied_entry& what) {
  drop_ended_watches();
  if (what.subscribed)
    report_framework(what.subscribed->framework);
  for (const auto* id : {&what.disconnected, &what.child})
    if (*id)
      report_framework(**id);
  if (what.ended) {
    report_framework(what.ended->framework);
    parents_.erase(what.ended->framework);
    counts_.erase(what.ended->framework);
    networks_.erase(what.ended->framework);
  }
  // At once, since a deployment may follow the change of a policy.
  if (what.what == cluster::Entry::kAccessChanged
      || what.what == cluster::Entry::kNetworkChanged)
    for (const auto& [watcher, session] : parents_)
      if (context_.frameworks.session_of(watcher) == session)
        report_networks(watcher, session);
  for (const auto& entry : balancers_)
    report_placements(entry.first, what);
  if (cluster_.empty())
    return;
  for (const auto& entry : cluster_)
    if (entry.second.with_placements)
      report_placements(entry.second.session, what);
  for (const auto& started : what.started)
    report_task(started.key, false);
  for (const auto& change : what.transitions)
    report_task(change.key, change.became_terminal);
  if (what.kill)
    report_task(what.kill->key, false);
}

void watch_handler::report_counts() {
  context_.state.for_each_framework([this](const framework_record& one) {
    if (one.has_ended())
      return true;
    if (auto now = counts_of(context_, one).SerializeAsString();
        std::exchange(counts_[one.id], now) != now)
      for (const auto& entry : cluster_)
        *report_for(entry.second.session).add_frameworks()
          = describe_framework(context_, one);
    return true;
  });
}

void watch_handler::report_grants() {
  auto tell = [this](const v1::RouteGrant& grant) {
    for (const auto& entry : cluster_)
      *report_for(entry.second.session).add_grants() = grant;
  };
  auto before = std::exchange(grants_, {});
  for (const auto& entry :
       context_.state.access().range(access_keys::policies)) {
    const auto& policy = entry.second.policy();
    if (policy.hosts().empty() && policy.certificates().empty())
      continue;
    auto& grant = grants_[policy.role()];
    grant.set_role(policy.role());
    *grant.mutable_hosts() = policy.hosts();
    *grant.mutable_certificates() = policy.certificates();
    if (auto old = before.extract(policy.role());
        old.empty()
        || old.mapped().SerializeAsString() != grant.SerializeAsString())
      tell(grant);
  }
  for (const auto& entry : before) {
    v1::RouteGrant nothing;
    nothing.set_role(entry.first);
    tell(nothing);
  }
}

void watch_handler::report_networks(const framework_id& watcher,
                                    session_number session) {
  const auto& lineage = context_.state.find_framework(watcher)->lineage;
  if (!lineage)
    return;
  auto grants
    = describe_network_grants(context_.state, lineage->declaration().role());
  auto bytes = grants.SerializeAsString();
  auto [told, is_first] = networks_.try_emplace(watcher);
  if (std::exchange(told->second, bytes) != bytes || is_first)
    *report_for(session).mutable_network_grants() = std::move(grants);
}

void watch_handler::tick() {
  drop_ended_watches();
  for (auto& entry : cluster_)
    if (entry.second.next_task)
      continue_snapshot(entry.second);
  // All balancers come at once, so only one is served in a turn.
  for (auto& entry : balancers_)
    if (entry.second.next_task) {
      continue_snapshot(entry.second);
      break;
    }
  if (cluster_.empty() || context_.now < counts_at_)
    return;
  counts_at_ = context_.now + counts_interval;
  report_counts();
  report_grants();
}

std::optional<watch_handler::time_point> watch_handler::next_deadline() const {
  for (const auto& entry : cluster_)
    if (entry.second.next_task)
      return context_.now;
  for (const auto& entry : balancers_)
    if (entry.second.next_task)
      return context_.now;
  return cluster_.empty() ? std::nullopt
                          : std::optional{std::max(counts_at_, context_.now)};
}

} // namespace agora
