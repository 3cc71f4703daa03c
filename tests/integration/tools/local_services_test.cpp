// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/tcp_socket.hpp"
#include "tests/integration/tools/local_cluster_fixture.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

class LocalServicesTest : public local_cluster_fixture {};

// At most one of the two gets the default port.
TEST_F(LocalServicesTest, TwoClustersEachFindTheirOwnServiceFramework) {
  child_process other{{program("agorad"), "local", "--agents", "0",
                       "--work-dir", scratch_.file("other"), "--listen",
                       "127.0.0.1:0"}};
  ASSERT_TRUE(other.wait_for_output("services started"));
  start_cluster(1);
  std::ofstream{scratch_.file("app")}
    << "id: web\ncmd: exec sleep 600\ncpus: 0.1";
  EXPECT_EQ(agora({"app", "deploy", scratch_.file("app"), "--wait"}).code, 0);
  EXPECT_EQ(run_program({"agora", "--master",
                         "127.0.0.1:" + noted_port("other"), "app", "list"})
              .out,
            "no apps\n");
  for (auto* cluster : {&other, cluster_.get()}) {
    cluster->signal(SIGTERM);
    EXPECT_EQ(cluster->wait(), 0);
  }
}

TEST_F(LocalServicesTest, NamedPortThatIsTakenIsAnError) {
  auto taken = tcp_listen("127.0.0.1", 0);
  auto arguments = local_arguments(1);
  arguments.push_back("--services-listen=127.0.0.1:"
                      + std::to_string(taken->port));
  child_process cluster{arguments};
  EXPECT_EQ(cluster.wait(), 1);
  EXPECT_THAT(cluster.err(), testing::HasSubstr("already in use"));
}

} // namespace
} // namespace agora
