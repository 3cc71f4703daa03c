// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/drill/recovery_planner.hpp"

#include "actors/planning/agent_fit.hpp"
#include "runtime/base/words.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <list>

namespace agora::drill {

namespace {

/// The planner chooses among so many agents, as in one event of offers. A large
/// cluster's drill takes fewer, since each costs time for every instance.
constexpr size_t batch_limit = 32;
constexpr size_t batch_agents_budget = 10'000;
constexpr size_t waves_limit = 3;

bool may_preempt(const v1::Demand& demand, const copied_victim& victim) {
  return !demand.preemptible()
         || (victim.priority < demand.priority()
             && victim.role == demand.role());
}

/// The schedulers of one framework never share an agent.
bool is_on(const recovery& app, size_t agent) {
  return std::ranges::count(app.kept, agent)
           + std::ranges::count(app.added, agent)
         > 0;
}

class recovery_planner {
public:
  recovery_planner(const cluster_copy& cluster, const scenario& what,
                   uint32_t order)
    : cluster_(cluster), order_(order), random_(order) {
    quota_.configure(what.roles);
    // The master gives up on lost agents one by one. Until then their instances
    // count for constraints and quota, which can admit other replacements.
    waves_ = varies() ? waves_limit : 1;
    for (size_t i = 0; i < cluster.agents.size(); ++i) {
      const auto& agent = cluster.agents[i];
      wave_of_.push_back(!agent.is_attached ? 0
                         : what.is_lost[i]  ? random_() % waves_
                                            : waves_);
      if (wave_of_[i] < waves_) {
        count_silent(i, 1);
        continue;
      }
      has_victims_ = has_victims_ || !agent.victims.empty();
      room made{i, {}, {}, agent.free, agent.victims};
      count_use(made, 1);
      if (agent.use.active)
        sum_up(rooms_.emplace_back(std::move(made)));
    }
    if (order > 0)
      std::ranges::shuffle(rooms_, random_);
    if (!varies())
      batch_size_ = std::clamp<size_t>(
        batch_agents_budget / (rooms_.size() + 1), 1, batch_limit);
    for (const auto& app : cluster.apps)
      plan_.apps.emplace_back().kept = app.agents;
  }

  recovery_plan run() {
    for (size_t wave = 0; wave < waves_; ++wave) {
      give_up(wave);
      serve_all();
    }
    return std::move(plan_);
  }

private:
  /// A surviving agent.
  struct room {
    size_t agent;
    /// Sums over all roles, without and with the victims' resources.
    kit::scalar_amounts unused;
    kit::scalar_amounts obtainable;
    resources free;
    std::vector<copied_victim> victims;
  };

  struct contender {
    const copied_app& app;
    const v1::Demand& demand;
    recovery& out;
    kit::placement_planner planner;
    bool preempts = false;
    /// What the agents of its last search lacked, and what quota forbade.
    kit::shortages lacks = {};
    std::string quota = {};
  };

  bool varies() {
    return order_ > 0 && random_() % 2 == 0;
  }

  static void sum_up(room& at) {
    for (size_t i = 0; i < at.unused.size(); ++i) {
      const std::string_view name = kit::scalar_names.at(i);
      at.obtainable.at(i) = at.unused.at(i) = at.free.scalar(name).milli();
      for (const auto& victim : at.victims)
        at.obtainable.at(i) += victim.amount.scalar(name).milli();
    }
  }

  void count_use(const room& at, int sign) {
    if (!quota_.enabled())
      return;
    auto use = cluster_.agents[at.agent].use;
    for (const auto& one : at.victims)
      use.parts.push_back(
        {one.role, demands::use_kind::preemptible, one.amount});
    quota_.count_agent(use, sign);
  }

  /// Counts the use of a lost agent that the master still waits for.
  void count_silent(size_t agent, int sign) {
    if (!quota_.enabled() || wave_of_[agent] == 0)
      return;
    auto use = cluster_.agents[agent].use;
    use.active = false;
    for (const auto& one : cluster_.agents[agent].victims)
      use.parts.push_back({one.role, demands::use_kind::firm, one.amount});
    quota_.count_agent(use, sign);
  }

  void give_up(size_t wave) {
    auto is_due = [&](size_t agent) {
      return wave_of_[agent] == wave;
    };
    for (size_t i = 0; i < wave_of_.size(); ++i)
      if (is_due(i))
        count_silent(i, -1);
    for (size_t i = 0; i < plan_.apps.size(); ++i) {
      auto& out = plan_.apps[i];
      if (cluster_.apps[i].listed->has_waits())
        std::ranges::copy_if(out.kept, std::back_inserter(out.awaited), is_due);
      std::erase_if(out.kept, is_due);
    }
  }

  /// An app's last turn comes after that of its scheduler, and of whatever can
  /// preempt it.
  void serve_all() {
    std::map<int64_t, std::vector<size_t>> ranks;
    std::vector<size_t> early;
    unscheduled_.clear();
    for (size_t i = 0; i < cluster_.apps.size(); ++i) {
      const auto& app = *cluster_.apps[i].listed;
      if (app.has_schedules()) {
        serve({i});
        if (plan_.apps[i].count() == 0)
          unscheduled_.insert(app.schedules());
      } else if (!app.demand().preemptible()) {
        ranks[INT64_MIN].push_back(i);
      } else {
        if (varies())
          early.push_back(i);
        ranks[-int64_t{app.demand().priority()}].push_back(i);
      }
    }
    // A preemptible app may get the free room first. A firm one then preempts,
    // but not always that app.
    serve(std::move(early));
    for (const auto& entry : ranks)
      serve(entry.second);
  }

  void serve(std::vector<size_t> apps) {
    if (order_ > 0)
      std::ranges::shuffle(apps, random_);
    std::list<contender> line;
    for (auto index : apps)
      line_up(cluster_.apps[index], plan_.apps[index], line);
    auto takes_turns = !varies();
    while (!line.empty())
      line.remove_if([&](contender& who) {
        while (place_one(who) && who.planner.request().count > 0)
          if (takes_turns && !varies())
            return false;
        return true;
      });
  }

  void line_up(const copied_app& app, recovery& out,
               std::list<contender>& line) {
    const auto& demand = app.listed->demand();
    auto held = out.count() + out.awaited.size();
    if (!out.awaited.empty())
      out.reason = app.listed->waits();
    if (held >= demand.count() || app.listed->is_daemon()
        || app.listed->has_local_volumes())
      return;
    if (unscheduled_.contains(app.framework->info().id().value())) {
      out.reason = "its scheduler does not come back";
      return;
    }
    kit::placement_request request;
    request.count = demand.count() - held;
    request.needs = app.needs;
    request.new_id = [] {
      return std::string{};
    };
    request.may_defer = false;
    auto& rules = request.constraints = kit::constraint_matcher{demand};
    for (const auto* peers : {&out.kept, &out.added, &out.awaited})
      for (auto agent : *peers)
        rules.add_peer(rules.place_of(cluster_.agents[agent].place));
    line.push_back(
      {app, demand, out, {std::move(request), offers_, survey_, 0}});
  }

  bool place_one(contender& who) {
    who.preempts = false;
    auto batch = collect_offers(who);
    who.preempts = batch.empty();
    if (who.preempts && has_victims_)
      batch = collect_offers(who);
    plan_.is_tight = plan_.is_tight || who.preempts;
    auto chosen = who.planner.plan(1, random_).placements;
    if (chosen.empty()) {
      who.out.reason = explain(who);
      return false;
    }
    auto& at = *batch[chosen[0].offer];
    auto claim = who.preempts ? make_room(who, at) : chosen[0].given.amount;
    if (!make_quota(who, claim)) {
      who.out.reason = "its role is at its limit";
      return false;
    }
    at.free -= claim;
    if (who.demand.preemptible())
      add_victim(who, at, claim);
    else
      quota_.count_claim(who.demand.role(), false, claim, 1);
    sum_up(at);
    who.out.added.push_back(at.agent);
    return true;
  }

  void add_victim(const contender& who, room& at, const resources& claim) {
    count_use(at, -1);
    at.victims.push_back({who.demand.role(), who.demand.priority(), claim,
                          static_cast<size_t>(&who.out - plan_.apps.data())});
    std::ranges::stable_sort(at.victims, {}, &copied_victim::priority);
    count_use(at, 1);
    has_victims_ = true;
  }

  /// Fills `offers_` with the next agents that fit, and returns their rooms.
  std::vector<room*> collect_offers(contender& who) {
    std::vector<room*> batch;
    offers_.clear();
    who.lacks.reset();
    who.quota.clear();
    // By constraint, the values that it has refused. Thousands of apps may each
    // search all agents in vain.
    std::vector<std::vector<bool>> refused(who.app.values.size());
    auto is_allowed = [&](size_t agent) {
      for (size_t i = 0; i < refused.size(); ++i)
        if (!refused[i].empty() && refused[i][(*who.app.values[i])[agent]])
          return false;
      auto broken = who.planner.request().constraints.first_violated(
        cluster_.agents[agent].place);
      if (broken >= 0 && broken < std::ssize(refused)) {
        refused[broken].resize(cluster_.agents.size());
        refused[broken][(*who.app.values[broken])[agent]] = true;
      }
      return broken < 0
             && !(who.app.listed->has_schedules() && is_on(who.out, agent));
    };
    if (varies())
      next_room_ = 0;
    for (size_t left = rooms_.size(); left > 0 && batch.size() < batch_size_;
         --left) {
      auto& at = rooms_[next_room_];
      if (++next_room_ == rooms_.size())
        next_room_ = 0;
      // Quota that has refused one agent's unreserved resources refuses all.
      if (!has_enough(who, at)
          || (!who.quota.empty() && !at.free.has_reservations()))
        continue;
      if (!(*who.app.is_able)[at.agent] || !is_allowed(at.agent))
        who.lacks.set(static_cast<size_t>(kit::shortage::constraint));
      else if (add_offer(who, at))
        batch.push_back(&at);
    }
    return batch;
  }

  static bool has_enough(contender& who, const room& at) {
    const auto& most = who.preempts ? at.obtainable : at.unused;
    for (size_t i = 0; i < most.size(); ++i)
      if (most[i] < who.app.needs.scalars[i]) {
        who.lacks.set(static_cast<size_t>(kit::shortage::cpus) + i);
        return false;
      }
    return true;
  }

  bool add_offer(contender& who, const room& at) {
    const auto& role = who.demand.role();
    kit::open_offer open{cluster_.agents[at.agent].place};
    open.balance.add(usable_in(at.free, role));
    for (const auto& victim : at.victims)
      if (who.preempts && may_preempt(who.demand, victim))
        open.balance.add(usable_in(victim.amount, role));
    auto missing = open.balance.missing(who.app.needs);
    who.lacks |= missing;
    if (missing.any())
      return false;
    if (quota_.enabled()) {
      auto claim
        = kit::offer_balance{open.balance}.take(who.app.needs, random_);
      if (auto lack = shortage_of(who, claim.amount);
          lack && !(lack.victims_help && who.preempts)) {
        who.quota
          = lack.limited_role.empty()
              ? "the free room is guaranteed to other roles"
              : "role " + std::string{lack.limited_role} + " is at its limit";
        return false;
      }
    }
    offers_.push_back(std::move(open));
    return true;
  }

  demands::quota_views::shortage shortage_of(const contender& who,
                                             const resources& claim) {
    return quota_.shortage_of(who.demand.role(), who.demand.preemptible(),
                              claim, demands::horizon::now);
  }

  /// Like the allocator, spares the highest priorities that it can.
  /// @returns the instance's resources, which are free then.
  resources make_room(const contender& who, room& at) {
    auto balance_of = [&](const resources& pool) {
      return kit::offer_balance{usable_in(pool, who.demand.role()), {}};
    };
    if (varies()) {
      std::ranges::shuffle(at.victims, random_);
      std::ranges::stable_sort(at.victims, {}, &copied_victim::priority);
    }
    auto pool = at.free;
    for (const auto& victim : at.victims)
      if (may_preempt(who.demand, victim))
        pool += victim.amount;
    for (auto i = at.victims.size(); i-- > 0;) {
      if (!may_preempt(who.demand, at.victims[i]))
        continue;
      auto without = pool.minus_saturated(at.victims[i].amount);
      if (balance_of(without).missing(who.app.needs).none())
        pool = std::move(without);
      else
        preempt(at, i);
    }
    return balance_of(at.free).take(who.app.needs, random_).amount;
  }

  /// Preempts tasks on any agent until the role's limits allow `claim`.
  bool make_quota(const contender& who, const resources& claim) {
    while (auto lack = shortage_of(who, claim)) {
      room* best = nullptr;
      size_t index = 0;
      for (auto& at : rooms_)
        for (size_t i = 0; i < at.victims.size(); ++i)
          if (const auto& one = at.victims[i];
              (best == nullptr || one.priority < best->victims[index].priority)
              && may_preempt(who.demand, one)
              && is_within_role(one.role, lack.limited_role)) {
            best = &at;
            index = i;
          }
      if (best == nullptr)
        return false;
      preempt(*best, index);
    }
    return true;
  }

  void preempt(room& at, size_t index) {
    auto victim = at.victims.begin() + static_cast<ptrdiff_t>(index);
    if (auto app = victim->app) {
      auto& out = plan_.apps[*app];
      auto& from
        = std::ranges::count(out.added, at.agent) > 0 ? out.added : out.kept;
      if (auto one = std::ranges::find(from, at.agent); one != from.end())
        from.erase(one);
      out.reason = "it is preempted";
    } else {
      ++plan_.other_victims;
    }
    count_use(at, -1);
    at.free += victim->amount;
    at.victims.erase(victim);
    count_use(at, 1);
    sum_up(at);
  }

  static std::string explain(const contender& who) {
    constexpr std::array phrases{"do not meet its constraints or needs",
                                 "lack cpus",
                                 "lack memory",
                                 "lack disk",
                                 "lack GPUs",
                                 "lack its ports"};
    if (!who.quota.empty())
      return who.quota;
    std::vector<std::string> all;
    for (size_t i = 0; i < phrases.size(); ++i)
      if (who.lacks[i])
        all.emplace_back(phrases.at(i));
    return all.empty() ? "no agent is left"
                       : "the remaining agents " + join_words(all, ", or ");
  }

  const cluster_copy& cluster_;
  uint32_t order_;
  std::mt19937_64 random_;
  demands::quota_views quota_;
  std::vector<room> rooms_;
  size_t next_room_ = 0;
  size_t batch_size_ = 1;
  bool has_victims_ = false;
  size_t waves_ = 1;
  /// By agent, when the master gives up on it; `waves_` if it survives.
  std::vector<size_t> wave_of_;
  /// Every contender's planner reads these. They all fit, so no planner
  /// remembers an index from one batch to the next.
  std::vector<kit::open_offer> offers_;
  kit::room_survey survey_;
  /// The ids of the frameworks whose schedulers are down.
  std::set<std::string> unscheduled_;
  recovery_plan plan_;
};

} // namespace

recovery_plan plan_recovery(const cluster_copy& cluster, const scenario& what,
                            uint32_t order) {
  return recovery_planner{cluster, what, order}.run();
}

} // namespace agora::drill
