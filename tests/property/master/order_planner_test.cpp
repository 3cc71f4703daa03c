// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/certificate_rules.hpp"
#include "actors/master/https/order_planner.hpp"

#include <gtest/gtest.h>

#include <random>

namespace agora::https {

namespace {

constexpr int64_t second = 1'000'000'000;
constexpr int64_t hour = 3600 * second;
constexpr int64_t lifetime = 600 * second;

/// A leader, two schedulers and a CA. Only the records survive a crash.
struct ordering_world {
  explicit ordering_world(unsigned seed) : random(seed) {
    view.settings.set_acme_email("ops@example.com");
    view.settings.set_acme_directory("https://ca.example");
    view.settings.add_private_hosts("*.internal");
    view.cluster_issuer = "cluster 1";
    view.are_proxies_ready = view.is_settled = true;
    view.now_ns = 1000 * hour;
    view.schedulers = {{"0", ""}, {"1", ""}};
  }

  bool happens(unsigned percent) {
    return random() % 100 < percent;
  }

  void commit(order_plan plan) {
    Work::Result outcome;
    outcome.set_expires_ns(view.now_ns + lifetime);
    for (auto& record : plan.sign)
      finish_order(plan.put.emplace_back(record), outcome, view.now_ns);
    for (const auto& record : plan.put)
      view.records[record.host()] = record;
    view.records.erase(plan.erase);
  }

  /// The CA checks its rate limit.
  Work::Result order_at_ca(const Order& order, unsigned faults) {
    EXPECT_EQ(view.wanted.at(order.host()).refusal, "");
    EXPECT_FALSE(order.host().ends_with(".internal"));
    auto& recent = unfinished[order.host()];
    recent.erase(recent.begin(), recent.upper_bound(view.now_ns - hour));
    recent.insert(view.now_ns);
    EXPECT_LE(recent.size(), 5U) << order.host();
    ++orders[order.host()];
    Work::Result outcome;
    *outcome.mutable_order() = order;
    if (order.host().starts_with("bad") || happens(faults))
      outcome.set_error("rateLimited");
    else
      outcome.set_expires_ns(view.now_ns + lifetime);
    return outcome;
  }

  void poll(const std::string& process, unsigned faults) {
    auto& work = running[process];
    work.set_process(process);
    // An entry may be lost with its leader, and an answer on its way.
    if (!happens(faults))
      commit(plan_orders(view, work));
    if (happens(faults))
      return;
    auto before = std::exchange(*work.mutable_results(), {});
    for (const auto& [host, record] : view.records) {
      const auto& order = record.order();
      if (order.process() != process || !view.is_open(order))
        continue;
      auto known
        = std::find_if(before.begin(), before.end(), [&](const auto& one) {
            return one.order().started_ns() == order.started_ns();
          });
      *work.add_results()
        = known != before.end() ? *known : order_at_ca(order, faults);
    }
  }

  void step(unsigned faults) {
    view.now_ns += 5 * second;
    if (happens(faults)) {
      view.schedulers.erase(view.schedulers.begin());
      view.schedulers[std::to_string(view.now_ns)];
    }
    view.is_settled = !happens(faults);
    for (const auto& entry : view.schedulers) {
      poll(entry.first, faults);
      for (const auto& [host, record] : view.records)
        if (record.expires_ns()
            != std::exchange(expiries[host], record.expires_ns()))
          unfinished.erase(host);
    }
  }

  void run(int64_t length, unsigned faults = 0) {
    for (auto end = view.now_ns + length; view.now_ns < end;)
      step(faults);
  }

  std::mt19937 random;
  certificate_view view;
  std::map<std::string, Work> running;
  /// By host: when the orders since its last stored certificate began.
  std::map<std::string, std::set<int64_t>> unfinished;
  std::map<std::string, int64_t> expiries;
  std::map<std::string, int> orders;
};

TEST(OrderPlanner, KeepsRateLimitsThroughFaultsAndThenRenewsInTime) {
  for (unsigned seed = 1; seed <= 9; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    ordering_world world{seed};
    auto& view = world.view;
    const auto good = {"a.example", "b.example", "c.internal"};
    view.wanted
      = {{"bad.example", {}}, {"other.example", {"shop", "no grant"}}};
    for (const auto* host : good)
      view.wanted[host];
    world.run(2 * hour, seed * 8);
    world.run((2 * hour) + lifetime);
    world.orders.clear();
    for (auto end = view.now_ns + hour; view.now_ns < end; world.step(0))
      for (const auto* host : good)
        ASSERT_GT(view.record_of(host).expires_ns(),
                  view.now_ns + (lifetime / 4));
    EXPECT_LE(world.orders["a.example"], 9);
    EXPECT_EQ(describe_certificates(view)["bad.example"].problem(),
              "rateLimited");

    view.wanted.clear();
    world.run((2 * hour) + lifetime);
    EXPECT_TRUE(view.records.empty());
  }
}

TEST(OrderPlanner, WaitsForProxiesAndFollowsNewSettings) {
  ordering_world world{1};
  auto& view = world.view;
  view.wanted = {{"a.example", {}}, {"bad.example", {}}};
  view.are_proxies_ready = false;
  world.run(60 * second);
  EXPECT_TRUE(world.orders.empty());
  view.are_proxies_ready = true;
  view.schedulers["0"] = "lego is not installed";
  world.run(120 * second);
  auto before = world.orders;
  view.settings.set_revision(1);
  world.step(0);
  EXPECT_EQ(world.orders["bad.example"], before["bad.example"] + 1);
  EXPECT_EQ(view.record_of("bad.example").order().process(), "1");
  view.settings.set_acme_directory("https://production.example");
  world.run(30 * second);
  EXPECT_EQ(world.orders["a.example"], 2);
}

TEST(OrderPlanner, AWildcardSparesItsHostsTheirOrdersWhileItIsWanted) {
  ordering_world world{1};
  auto& view = world.view;
  view.settings.set_dns_hook("/hook");
  view.wanted["*.a.example"];
  world.run(30 * second);
  view.wanted["x.a.example"];
  view.wanted["y.x.a.example"];
  world.run(2 * lifetime);
  EXPECT_EQ(world.orders["x.a.example"], 0);
  EXPECT_GT(world.orders["y.x.a.example"], 0);
  EXPECT_EQ(describe_certificates(view)["x.a.example"].state(), "valid");
  view.wanted.erase("*.a.example");
  world.run(30 * second);
  EXPECT_EQ(world.orders["x.a.example"], 1);
}

TEST(OrderPlanner, ATenantCannotTakeAllCertificates) {
  ordering_world world{1};
  auto& view = world.view;
  for (size_t i = 0; i < tenant_certificates_limit + 5; ++i)
    view.wanted[std::to_string(i) + ".internal"]
      = {"shop/" + std::to_string(i)};
  view.wanted["z.internal"];
  world.run(100 * second);
  EXPECT_EQ(view.records.size(), tenant_certificates_limit + 1);
  EXPECT_EQ(describe_certificates(view)["99.internal"].state(), "missing");
}

TEST(CertificateAccess, OnlyOperatorsOfTheClusterGetTheAccountKey) {
  using session::Principal;
  auto allowed = [](Principal::Level level, const char* role) {
    auto who = std::make_shared<Principal>();
    who->set_level(level);
    who->set_role(role);
    std::map<std::string, Request> requests;
    requests["configure "].mutable_configure();
    requests["list "].set_list(true);
    requests["sync "].mutable_sync();
    requests["work "].mutable_work();
    std::string names;
    for (const auto& [name, request] : requests)
      if (!check_access(who, request.SerializeAsString()))
        names += name;
    return names;
  };
  EXPECT_EQ(allowed(Principal::ADMIN, ""), "configure list sync work ");
  EXPECT_EQ(allowed(Principal::OPERATOR, ""), "list sync work ");
  EXPECT_EQ(allowed(Principal::OPERATOR, "shop"), "list sync ");
  EXPECT_EQ(allowed(Principal::BALANCER, ""), "sync ");
  EXPECT_EQ(allowed(Principal::VIEWER, ""), "list ");
  EXPECT_EQ(allowed(Principal::PLAINTEXT, ""), "list ");
  EXPECT_EQ(allowed(Principal::AGENT, ""), "");
}

} // namespace

} // namespace agora::https
