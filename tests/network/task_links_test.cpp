// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// The agent's netlink code, judged by ip, conntrack and CNI's real plugins.
#include "actors/agent/network/kernel/builtin_ptp.hpp"
#include "actors/agent/network/kernel/tracked_flows.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/isolation/group_namespaces.hpp"
#include "tests/network/kernel_fixture.hpp"

namespace agora::network {

namespace {

using ::testing::HasSubstr;

class TaskLinksTest : public KernelTest {
public:
  /// Without `plugin`, the real ptp runs, as in earlier releases.
  void attach(const std::string& task, cni_builtin* plugin, int number = 0) {
    ASSERT_FALSE(make_directories("/run/" + task, 0700));
    ASSERT_FALSE(make_network_namespace("/run/" + task));
    node_layout layout{{0x0ad80000, 13}, {}, {0x0ad80400, 24}};
    layout.machine.path_mtu = 1400;
    auto config = builtin_ptp::plan(layout, number == 0);
    config.set("cniVersion", "0.4.0").set("name", layout.table());
    auto err = cni_attachments{{}, "/run/" + task, plugin}.add(
      number, task, {"cluster", json_array(1, config), {}, true}, {});
    EXPECT_FALSE(err) << text_of(err);
  }

  static void release(const std::string& task, cni_builtin* plugin) {
    auto err = cni_attachments{{}, "/run/" + task, plugin}.release({});
    EXPECT_FALSE(err) << text_of(err);
  }

  /// What the task sees, but for its own address.
  static std::string view_of(const std::string& task) {
    return shell("nsenter --net=/run/" + task + R"(/net sh -c '
      ip -4 address | grep -Eo "mtu [0-9]+|inet .* scope"; ip route' |
      sed 's/4\.[2-9]\b/4.X/; s/ linkdown//')");
  }

  static std::string traces() {
    return shell("(ip link; ip route; ls /run/agora/cni/*) | "
                 R"(grep -Eo 'veth\w+|10\.216\.4\.[0-9]+' || :)");
  }

  address_leases leases{forget_flows_of};
  builtin_ptp builtin{leases};
};

TEST_F(TaskLinksTest, TaskSeesWhatThePluginWouldGiveIt) {
  for (auto number : {0, 1}) {
    auto suffix = std::to_string(number);
    attach("old" + suffix, nullptr, number);
    attach("new" + suffix, &builtin, number);
    EXPECT_THAT(view_of("new" + suffix), HasSubstr("mtu 1350"));
    EXPECT_EQ(view_of("new" + suffix), view_of("old" + suffix));
  }
  EXPECT_THAT(shell("ip route get 10.216.4.3"), HasSubstr("src 10.216.4.1"));
}

TEST_F(TaskLinksTest, ReleasesShareAddressesAndCleanUpAfterEachOther) {
  attach("old", nullptr);
  attach("new", &builtin);
  attach("rolled-back", nullptr);
  EXPECT_EQ(shell("cd /run/agora/cni/*; echo 10.*"),
            "10.216.4.2 10.216.4.3 10.216.4.4\n");
  release("old", &builtin);
  release("new", nullptr);
  release("rolled-back", nullptr);
  EXPECT_EQ(traces(), "");
}

TEST_F(TaskLinksTest, NothingLeaksAfterAKillBeforeTheResultIsStored) {
  attach("task", &builtin);
  shell(R"(sed -i 's/,"result":.*/}/' /run/task/cni.json)");
  ASSERT_TRUE(cni_attachments({}, "/run/task").list().empty());
  EXPECT_NE(traces(), "");
  release("task", &builtin);
  EXPECT_EQ(traces(), "");
}

TEST_F(TaskLinksTest, OnlyTheFlowsOfEndedTasksAreCleared) {
  attach("ended", &builtin);
  attach("running", &builtin);
  shell(R"(add() { conntrack -I -t 600 -p udp --sport 1 --dport 2 "$@"; }
    add -s 10.216.4.2 -d 198.18.0.2
    add -s 10.216.4.2 -d 198.18.0.3 --zone 7
    add -s 198.18.0.4 -d 10.223.0.1 --dst-nat 10.216.4.2
    add -s 10.216.4.3 -d 198.18.0.5)");
  release("ended", &builtin);
  leases.clear_flows();
  EXPECT_EQ(shell("conntrack -L | grep -o ' src=[0-9.]*'"),
            " src=10.216.4.3\n src=198.18.0.5\n");
}

} // namespace

} // namespace agora::network
