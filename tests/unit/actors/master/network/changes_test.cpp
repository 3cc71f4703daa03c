// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/network_machine.hpp"
#include "runtime/network/network_changes.hpp"
#include "tests/unit/actors/master/network/network_fixture.hpp"

#include <random>

namespace agora::test {

namespace {

/// `follower` gets changes, and `witness` a snapshot for each comparison. Both
/// may reach /db.
class NetworkChangesTest : public ClusterNetworkTest {
protected:
  NetworkChangesTest() {
    configure();
    server = join("server", {{"", "/db"}});
    witness = join("witness", {{"", "/web"}});
    follower = silent_agent("follower");
    list_clients(follower, {{"", "/web"}});
    put_service(root, "/db");
    for (int i = 0; i < instances; ++i) {
      put_instance(root, task(i), "READY");
      run(root, server, task(i));
    }
    deliver();
  }

  static std::string task(int number) {
    return "t" + std::to_string(number);
  }

  /// Gives an agent's real machine what `follower` has got, and returns that.
  network::Update deliver() {
    network::Update all;
    for (const auto& update : std::exchange(hear(follower).updates, {})) {
      all.MergeFrom(update);
      if (auto whole = machine.receive(update))
        stored.apply(*whole);
    }
    return all;
  }

  void expect_equal_views() {
    connect(witness);
    tell(witness);
    const auto& whole = hear(witness).services;
    for (const auto* view : {&machine.inputs().view, &std::as_const(stored)}) {
      EXPECT_EQ(network::nodes_digest(view->nodes()),
                network::nodes_digest(table().nodes()));
      ASSERT_EQ(view->services().size(), whole.size());
      for (const auto& [name, service] : view->services())
        EXPECT_EQ(service.DebugString(), whole.at(name).DebugString());
    }
  }

  /// A new session, in which it reports the nodes that it has.
  network::Update reconnect() {
    machine.disconnect();
    connect(follower);
    follower.state.set_nodes_digest(
      network::nodes_digest(machine.inputs().view.nodes()));
    tell(follower);
    return deliver();
  }

  static constexpr int instances = 20;
  network_agent server;
  network_agent witness;
  network_agent follower;
  network::network_machine machine;
  /// What a restarted agent would load.
  network::network_view stored;
};

TEST_F(NetworkChangesTest, AChangedInstanceTravelsAlone) {
  set_status(root, server, task(3), "healthy: false");
  EXPECT_EQ(deliver().services(0).instances_size(), 1);
  set_status(root, server, task(4), "state: TASK_KILLED");
  auto sent = deliver().services(0);
  EXPECT_EQ(sent.instances_size(), 0);
  EXPECT_EQ(sent.removed_size(), 1);
  expect_equal_views();
}

TEST_F(NetworkChangesTest, ChangesGiveWhatWholeServicesGive) {
  std::mt19937 random{1}; // NOLINT(*-msc32-c,*-msc51-cpp,*-seed): repeatable.
  for (int step = 0; step < 300 && !HasFailure(); ++step) {
    auto id = task(static_cast<int>(random() % instances));
    auto choice = random() % 10;
    if (choice < 3)
      put_instance(root, id, "READY");
    else if (choice < 5)
      put_instance(root, id, "NOT_READY");
    else if (choice < 7)
      store(root, "instance/" + id);
    else if (choice == 7)
      put_service(root, "/db", random() % 2 == 0 ? "" : "policy {}");
    else if (choice == 8)
      store(root, "service/db");
    else
      reconnect();
    deliver();
    expect_equal_views();
  }
}

TEST_F(NetworkChangesTest, ANewLeaderSendsNodesOnlyIfTheyDiffer) {
  fail_over();
  EXPECT_EQ(reconnect().nodes_size(), 0);
  expect_equal_views();
  bench.lose(follower.session);
  join("late");
  EXPECT_EQ(reconnect().nodes_size(), 4);
  expect_equal_views();
}

} // namespace

} // namespace agora::test
