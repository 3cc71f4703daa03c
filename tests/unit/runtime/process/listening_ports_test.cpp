// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/host_sockets.hpp"
#include "runtime/process/listening_ports.hpp"
#include "runtime/process/unique_fd.hpp"

#include <gtest/gtest.h>
#include <net/if.h>
#include <sys/ioctl.h>

#include <map>
#include <netdb.h>
#include <sched.h>
#include <thread>
#include <unistd.h>

namespace agora {
namespace {

/// Each test runs on a thread with a network of its own, so its ports are free.
class ListeningPortsTest : public testing::Test {
protected:
  static void isolated(const std::function<void()>& test) {
    std::thread{[&] {
      if (::unshare(CLONE_NEWNET) != 0)
        GTEST_SKIP() << "this needs a network namespace";
      const unique_fd any{::socket(AF_INET, SOCK_DGRAM, 0)};
      ifreq loopback{{"lo"}, {}};
      loopback.ifr_flags = IFF_UP;
      ASSERT_EQ(::ioctl(any.get(), SIOCSIFFLAGS, &loopback), 0);
      test();
    }}.join();
  }

  /// Listens, or else connects. Linux connects to all of 127/8 from 127.0.0.1.
  static unique_fd open_socket(const char* host, int port, bool listens) {
    addrinfo* found = nullptr;
    EXPECT_EQ(
      ::getaddrinfo(host, std::to_string(port).c_str(), nullptr, &found), 0);
    unique_fd made{::socket(found->ai_family, SOCK_STREAM, 0)};
    EXPECT_EQ((listens ? ::bind : ::connect)(made.get(), found->ai_addr,
                                             found->ai_addrlen),
              0)
      << host;
    ::freeaddrinfo(found);
    if (listens)
      ::listen(made.get(), 8);
    return made;
  }
};

TEST_F(ListeningPortsTest, TellsLoopbackFromOtherAddresses) {
  isolated([] {
    std::vector<unique_fd> servers;
    for (const auto* host :
         {"0.0.0.0", "127.0.0.11", "::", "::1", "::ffff:127.0.0.1"})
      servers.push_back(
        open_socket(host, 80 + static_cast<int>(servers.size()), true));
    auto client = open_socket("127.0.0.1", 80, false);
    auto check = [task = ::gettid()] {
      std::map<int, bool> on_loopback;
      for (const auto& one :
           listeners_of(task, ::getpid()).value_or(std::vector<tcp_listener>{}))
        on_loopback[one.port] = one.is_loopback;
      EXPECT_EQ(
        on_loopback,
        (std::map<int, bool>{
          {80, false}, {81, true}, {82, false}, {83, true}, {84, true}}));
    };
    check();
    isolated(check);
  });
}

TEST_F(ListeningPortsTest, OnlyClientsFromOtherAddressesCount) {
  for (const auto* host : {"0.0.0.0", "::"})
    isolated([host] {
      auto server = open_socket(host, 80, true);
      auto own = open_socket("127.0.0.1", 80, false);
      const unique_fd of_own{::accept(server.get(), nullptr, nullptr)};
      EXPECT_FALSE(*has_tcp_clients());
      auto other = open_socket("127.0.0.2", 80, false);
      unique_fd of_other{::accept(server.get(), nullptr, nullptr)};
      EXPECT_TRUE(*has_tcp_clients());
      // Its own connections to another server hold no drain either.
      server = open_socket(host, 81, true);
      EXPECT_FALSE(*has_tcp_clients());
    });
}

} // namespace
} // namespace agora
