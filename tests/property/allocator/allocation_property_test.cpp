// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/allocation_explainer.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_text.hpp"
#include "tests/property/allocator/reference_allocator.hpp"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace agora {
namespace {

using namespace std::chrono_literals;
using test::reference_allocator;
using client = reference_allocator::client;

const std::vector<std::string> role_tree{"a",   "a/x", "a/x/p",
                                         "a/y", "b",   "c/z"};

/// Does the same random things to the planner and to the reference.
class twins {
public:
  /// Odd seeds have weights, quota and reservations.
  explicit twins(uint32_t seed) : rng_{seed}, sharing_{seed % 2 == 1} {
    for (const auto& role : role_tree) // keeps each role alive
      subscribe(std::string{"f-"} + role, {role});
  }

  void step() {
    for (auto changes = 1 + random(4); changes > 0; --changes)
      change();
    compare_explanations();
    auto before = excess();
    compare_plans();
    check_books();
    ASSERT_EQ(excess(), before) << "an offer has exceeded a limit";
  }

  const std::vector<std::string>& trace() const {
    return trace_;
  }

private:
  using offer = std::tuple<client, std::string, resources>;

  size_t random(size_t below) {
    return rng_() % below;
  }

  template <class List>
  size_t index_in(const List& list) {
    return random(list.size());
  }

  resources amount() {
    // Around the minimum, too.
    return resources::of_milli(static_cast<int64_t>(random(9)) * 5,
                               static_cast<int64_t>(random(9)) * 16'000);
  }

  /// A random part of `whole`.
  resources part_of(const resources& whole) {
    return random(3) == 0
             ? whole
             : *pick_from(whole,
                          whole.scalars().flattened().intersected(amount()));
  }

  const std::string& some_role() {
    return role_tree[index_in(role_tree)];
  }

  /// How far each role is above each of its limits.
  std::vector<int64_t> excess() const {
    std::vector<int64_t> all;
    for (const auto& [role, config] : reference_.roles)
      for (const auto& [name, limit] : config.limits)
        all.push_back(std::max<int64_t>(reference_.consumed(role, name)
                                          + reference_.held_back(role, name)
                                          - limit,
                                        0));
    return all;
  }

  void configure() {
    const std::string role = random(6) == 0 ? "c" : some_role();
    auto& config = reference_.roles[role] = {};
    // As in a cluster, no role lies below a scheduler's.
    config.is_for_scheduler
      = random(2) == 0
        && std::ranges::none_of(role_tree, [&](const std::string& other) {
             return other.starts_with(role + "/");
           });
    config.weight_milli = 500 * static_cast<int64_t>(1 + random(5));
    if (random(2) == 0)
      config.guarantees = quantities{amount()};
    for (auto [name, unit] :
         {std::pair{"cpus", 10}, {"mem", 30'000}, {"disk", 1000}})
      if (random(3) == 0)
        config.limits[name] = unit * static_cast<int64_t>(random(12));
    tell(roles_configured{reference_.roles});
  }

  void toggle_agent() {
    if (reference_.agents.empty())
      return;
    auto& agent = reference_.agents[index_in(reference_.agents)];
    agent.deactivated = !agent.deactivated;
    tell(
      agent_impaired{agent_id{agent.id}, agent.deactivated ? "off" : "", true});
  }

  static resources reserved_for(const std::string& role,
                                const resources& plain) {
    return *plain.retagged([&](const resource_tag& tag) {
      return tag.refined({role});
    });
  }

  void tell(const allocation_change& what) {
    planner_.apply(what, now_);
  }

  void change() {
    switch (random(sharing_ ? 14 : 12)) {
      case 12:
        return configure();
      case 13:
        return random(3) == 0 ? toggle_agent() : attach();
      case 0:
        return attach();
      case 1:
        return withdraw_or_remove();
      case 2:
        if (reference_.clients.size() > 20) // the reference is slow
          return subscribe("f-a", {"a"});
        return subscribe("f" + std::to_string(next_framework_++),
                         random(2) ? std::vector{some_role()}
                                   : std::vector<std::string>{"a/x", "b"});
      case 3:
        return disturb_framework();
      case 4:
        return revive_or_suppress();
      case 5:
        now_ += std::chrono::seconds{random(4)};
        return;
      case 6:
      case 7:
        return release();
      case 8:
        return add_used();
      default:
        return settle_offer();
    }
  }

  void attach() {
    auto id = "a" + std::to_string(random(2) ? random(8) : next_agent_++);
    auto known = reference_.find(id);
    if (known && known->attached)
      return;
    if (!known) {
      reference_.agents.push_back({});
      known = &reference_.agents.back();
      known->id = id;
      known->number = ++last_number_;
    }
    known->attached = true;
    known->passed.clear();
    agent_offerable message{agent_id{id}, "host", {}, {}};
    known->total = amount();
    known->deactivated = false;
    known->remote = sharing_ && random(6) == 0;
    message.traits
      = std::make_shared<agent_traits>(agent_traits{{}, {}, {}, known->remote});
    if (sharing_ && random(3) == 0)
      known->total += reserved_for(some_role(), amount());
    if (sharing_ && random(4) == 0) {
      auto size = scalar_amount::of_milli(3000);
      const persistent_volume volume{"v" + std::to_string(++last_volume_), size,
                                     "data"};
      known->total
        += *resources::of("disk", size, resource_tag{{{some_role()}}, volume});
    }
    for (auto& [who, part] : known->held) {
      known->total += part.used;
      message.used.push_back({framework_id{who.first}, who.second, part.used});
    }
    message.total = known->total;
    tell(message);
  }

  void vanish_offers(const std::function<bool(const offer&)>& which) {
    std::erase_if(offers_, which);
  }

  void withdraw_or_remove() {
    if (reference_.agents.empty())
      return;
    auto& agent = reference_.agents[index_in(reference_.agents)];
    auto id = agent.id;
    vanish_offers([&](auto& o) {
      return std::get<1>(o) == id;
    });
    if (random(3) == 0) {
      tell(agent_removed{agent_id{id}});
      std::erase_if(reference_.filters, [&](auto& f) {
        return f.agent == id;
      });
      std::erase_if(reference_.agents, [&](auto& a) {
        return a.id == id;
      });
      return;
    }
    tell(agent_withdrawn{agent_id{id}});
    agent.attached = false;
    for (auto& [who, part] : agent.held)
      part.offered = {};
    tidy(agent);
  }

  static void tidy(reference_allocator::agent& agent) {
    std::erase_if(agent.held, [](auto& entry) {
      return entry.second.offered.empty() && entry.second.used.empty();
    });
  }

  void subscribe(const std::string& id, std::vector<std::string> roles) {
    framework_active message{framework_id{id}, roles, {}, random(2) == 0};
    auto wishes = std::make_shared<offer_preferences>();
    wishes->common = {true, random(2) == 0, true, true};
    std::optional<int64_t> least;
    if (sharing_ && random(6) == 0)
      wishes->common.minimums = {quantities{resources::of_milli(
        least.emplace(5 * static_cast<int64_t>(random(5))))}};
    message.preferences = wishes;
    for (auto& role : roles) {
      client who{id, role};
      auto& it = reference_.clients[who];
      it.region_aware = wishes->common.takes_remote_agents;
      it.least_cpus_milli = least;
      it.connected = true;
      it.suppressed = random(4) == 0;
      if (it.suppressed)
        message.suppressed_roles.push_back(role);
      if (!message.keep_filters)
        forget_refusals(who);
    }
    tell(message);
  }

  void forget_refusals(const client& who) {

    reference_.drop_filters(who);
  }

  std::string some_framework() {
    auto who = reference_.clients.begin();
    std::advance(who, static_cast<long>(index_in(reference_.clients)));
    return who->first.first;
  }

  std::vector<client> clients_of(const std::string& framework) {
    std::vector<client> found;
    for (auto& [who, it] : reference_.clients)
      if (who.first == framework)
        found.push_back(who);
    return found;
  }

  void disturb_framework() {
    auto id = some_framework();
    if (random(3) != 0) {
      for (auto& who : clients_of(id))
        reference_.clients.at(who).connected = false;
      tell(framework_inactive{framework_id{id}});
      return;
    }
    if (id.starts_with("f-"))
      return;
    vanish_offers([&](auto& o) {
      return std::get<0>(o).first == id;
    });
    for (auto& who : clients_of(id)) {
      reference_.drop_filters(who);
      reference_.clients.erase(who);
    }
    for (auto& agent : reference_.agents) {
      for (auto& [who, part] : agent.held)
        if (who.first == id)
          part.offered = {};
      tidy(agent);
    }
    tell(framework_removed{framework_id{id}});
  }

  void revive_or_suppress() {
    auto id = some_framework();
    auto suppress = random(2) == 0;
    for (auto& who : clients_of(id)) {
      reference_.clients.at(who).suppressed = suppress;
      if (!suppress)
        forget_refusals(who);
    }
    if (suppress)
      tell(roles_suppressed{framework_id{id}, {}});
    else
      tell(roles_revived{framework_id{id}, {}});
  }

  void release() {
    if (reference_.agents.empty())
      return;
    auto& agent = reference_.agents[index_in(reference_.agents)];
    if (agent.held.empty())
      return;
    auto entry = agent.held.begin();
    std::advance(entry, static_cast<long>(index_in(agent.held)));
    auto who = entry->first;
    auto amount = part_of(entry->second.used);
    entry->second.used -= amount;
    tidy(agent);
    tell(used_released{framework_id{who.first}, who.second, agent_id{agent.id},
                       amount});
  }

  void add_used() {
    if (reference_.agents.empty())
      return;
    auto& agent = reference_.agents[index_in(reference_.agents)];
    auto who = clients_of(some_framework()).front();
    auto amount = part_of(reference_allocator::usable(who, agent));
    if (amount.empty())
      return;
    agent.held[who].used += amount;
    tell(used_added{framework_id{who.first}, who.second, agent_id{agent.id},
                    amount});
  }

  void settle_offer() {
    if (offers_.empty())
      return;
    auto position = index_in(offers_);
    auto [who, id, whole] = offers_[position];
    offers_.erase(offers_.begin() + static_cast<long>(position));
    auto& agent = *reference_.find(id);
    auto& part = agent.held.at(who);
    framework_id framework{who.first};
    if (auto plain = part_of(whole.unreserved()); sharing_ && random(8) == 0) {
      auto reserved = reserved_for(who.second, plain);
      tell(offered_converted{framework, who.second, agent_id{id}, plain,
                             reserved});
      for (auto* changed : {&whole, &part.offered, &agent.total}) {
        *changed -= plain;
        *changed += reserved;
      }
      part.untouched = false;
      agent.passed.clear();
    }
    auto used = random(2) == 0 ? resources{} : part_of(whole);
    if (!used.empty()) {
      tell(offered_used{framework, who.second, agent_id{id}, used});
      part.untouched = false;
      part.offered -= used;
      part.used += used;
      agent.passed.clear();
    }
    auto rest = whole;
    rest -= used;
    std::optional<std::chrono::nanoseconds> refuse;
    if (random(3) != 0)
      refuse = std::chrono::seconds{random(20)};
    if (rest.empty())
      return;
    tell(offered_returned{framework, who.second, agent_id{id}, rest, refuse});
    part.offered -= rest;
    if (part.offered.empty() && part.untouched)
      agent.passed.insert(who);
    if (refuse)
      reference_.filters.push_back(
        {who, id, rest,
         now_ + std::max<std::chrono::nanoseconds>(*refuse, 1s)});
    tidy(agent);
  }

  /// explain says "offerable" if and only if the reference does.
  void compare_explanations() {
    std::map<std::string, std::set<std::string>> expected;
    auto clean = reference_;
    std::erase_if(clean.filters, [&](auto& f) {
      return f.end <= now_;
    });
    for (auto& agent : clean.agents)
      for (auto& who : clean.able(agent))
        expected[who.first].insert(agent.id);
    for (auto& [who, it] : reference_.clients) {
      std::set<std::string> offerable;
      auto explained = planner_.explain(framework_id{who.first}, now_);
      ASSERT_TRUE(explained);
      for (auto& agent : explained->agents())
        if (agent.verdict() == verdict::offerable)
          offerable.insert(agent.agent_id().value());
      ASSERT_EQ(offerable, expected[who.first]) << who.first;
    }
  }

  static std::vector<std::string> texts_of(const std::vector<offer>& offers) {
    std::vector<std::string> texts;
    for (auto& [who, agent, amount] : offers)
      texts.push_back(who.first + " in " + who.second + ": " + agent + " "
                      + to_string(amount));
    return texts;
  }

  void compare_plans() {
    auto expected = reference_.plan(now_);
    auto planned = planner_.plan(now_);
    std::vector<offer> actual;
    for (auto& o : planned) {
      actual.emplace_back(client{o.framework.text(), o.role}, o.agent.text(),
                          o.amount);
      trace_.push_back(o.framework.text() + o.role + o.agent.text());
    }
    ASSERT_EQ(texts_of(actual), texts_of(expected));
    offers_.insert(offers_.end(), actual.begin(), actual.end());
    for (auto& agent : reference_.agents)
      ASSERT_TRUE(reference_.able(agent).empty()) << "a plan left something";
  }

  /// Nothing is given twice and nothing is lost.
  void check_books() {
    auto& state = planner_.state();
    ASSERT_EQ(state.agents.size(), reference_.agents.size());
    for (auto& [number, agent] : state.agents) {
      auto sum = agent.account.free();
      for (auto& [who, held] : agent.account.holdings()) {
        sum += held.offered;
        sum += held.used;
      }
      ASSERT_EQ(sum, agent.account.total()) << agent.id.text();
      ASSERT_EQ(agent.account.free(), reference_.find(agent.id.text())->free());
      ASSERT_EQ(state.offerable.count(number) != 0, state.is_offerable(agent));
    }
    ASSERT_TRUE(state.changed_agents.empty() && state.changed_clients.empty());
  }

  std::mt19937 rng_;
  bool sharing_;
  int last_number_ = 0;
  int last_volume_ = 0;
  allocation_planner planner_;
  reference_allocator reference_;
  std::vector<offer> offers_;
  std::vector<std::string> trace_;
  allocation_planner::time_point now_{1h};
  size_t next_agent_ = 8;
  size_t next_framework_ = 0;
};

TEST(AllocationProperty, PlansAreThoseOfTheSlowReference) {
  size_t offers = 0;
  // --gtest_repeat with --gtest_shuffle tries other seeds.
  auto first = 20
               * static_cast<uint32_t>(
                 testing::GTEST_FLAG(shuffle)
                   ? testing::UnitTest::GetInstance()->random_seed()
                   : 0);
  for (auto seed = first; seed < first + 20; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    twins both{seed};
    for (int i = 0; i < 80 && !testing::Test::HasFatalFailure(); ++i)
      both.step();
    ASSERT_FALSE(testing::Test::HasFatalFailure());
    offers += both.trace().size();
  }
  EXPECT_GT(offers, 500u) << "the test does nothing";
}

TEST(AllocationProperty, TheSameChangesGiveTheSamePlans) {
  for (uint32_t seed = 100; seed < 105; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    twins one{seed};
    twins two{seed};
    for (int i = 0; i < 60; ++i) {
      one.step();
      two.step();
    }
    EXPECT_EQ(one.trace(), two.trace());
  }
}

} // namespace
} // namespace agora
