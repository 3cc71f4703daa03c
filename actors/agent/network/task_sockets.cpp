// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/task_sockets.hpp"

#include "actors/agent/network/socket_address.hpp"
#include "runtime/base/words.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/unique_fd.hpp"

#include <netinet/tcp.h>

#include <algorithm>
#include <fcntl.h>
#include <sched.h>
#include <set>
#include <thread>

namespace agora::network {

void run_within(const std::filesystem::path& space,
                const std::function<void()>& work) {
  std::thread{[&] {
    const unique_fd file{::open(space.c_str(), O_RDONLY | O_CLOEXEC)};
    if (file && ::setns(file.get(), CLONE_NEWNET) == 0)
      work();
  }}.join();
}

bool lists_inbound_connection(const std::string& sockets) {
  enum field : uint8_t { own_address = 1, own_port, peer_address, state = 5 };
  std::set<std::string> listening;
  std::set<std::string> connected;
  for (const auto& line : split_words(sockets, "\n")) {
    auto fields = split_words(line, " :");
    fields.resize(state + 1);
    auto now = std::strtol(fields[state].c_str(), nullptr, 16);
    if (now == TCP_LISTEN)
      listening.insert(fields[own_port]);
    // In the last two states, the client has all that the task has sent.
    else if (fields[own_address] != fields[peer_address] && now != TCP_TIME_WAIT
             && now != TCP_FIN_WAIT2)
      connected.insert(fields[own_port]);
  }
  return std::ranges::any_of(listening, [&](const auto& port) {
    return connected.contains(port);
  });
}

bool has_inbound_connection(const std::filesystem::path& space) {
  std::string sockets;
  run_within(space, [&] {
    sockets = read_small_file("/proc/thread-self/net/tcp")
              + read_small_file("/proc/thread-self/net/tcp6");
  });
  return lists_inbound_connection(sockets);
}

std::string try_connection(const std::filesystem::path& space, ipv4 address,
                           uint16_t port) {
  std::string problem = "the client's task has ended";
  run_within(space, [&] {
    const unique_fd client{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    const timeval timeout{2, 0};
    const socket_address to{address, port};
    if (client
        && ::setsockopt(client.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout,
                        sizeof timeout)
             == 0
        && ::connect(client.get(), to.get(), to.size()) == 0)
      problem.clear();
    else
      problem = std::generic_category().message(errno == EINPROGRESS ? ETIMEDOUT
                                                                     : errno);
  });
  return problem;
}

} // namespace agora::network
