// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/port_holder.hpp"

#include "runtime/process/shim_protocol.hpp"
#include "runtime/process/unique_fd.hpp"

#include <netinet/in.h>
#include <sys/socket.h>

#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <sched.h>
#include <string>
#include <unistd.h>
#include <vector>

namespace agora::shim {
namespace {

constexpr timespec hold_pause{0, 50'000'000};
/// A day, for which the instance of a daemon app may stay listed.
constexpr int hold_rounds_limit = 24 * 3600 * 20;

struct held_port {
  const char* name;
  int family;
  unique_fd bound = {};
};

bool lacks_launcher(const unique_fd& run_directory) {
  struct flock lock {};
  lock.l_type = F_WRLCK;
  return fcntl(run_directory.get(), F_OFD_GETLK, &lock) == 0
         && lock.l_type == F_UNLCK;
}

void try_to_bind(held_port& port) {
  auto is_udp = std::string_view{port.name}.ends_with("udp");
  unique_fd made{socket(port.family, is_udp ? SOCK_DGRAM : SOCK_STREAM, 0)};
  auto set = [&](int level, int option, int value) {
    setsockopt(made.get(), level, option, &value, sizeof(value));
  };
  // The wildcard addresses of both families have this layout.
  sockaddr_in6 address{};
  address.sin6_family = static_cast<sa_family_t>(port.family);
  address.sin6_port
    = htons(static_cast<uint16_t>(std::strtoul(port.name, nullptr, 10)));
  set(IPPROTO_IPV6, IPV6_V6ONLY, 1);
  // The option gets past the task's TIME_WAIT, but would let others in too.
  set(SOL_SOCKET, SO_REUSEADDR, is_udp ? 0 : 1);
  if (bind(made.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address))
      != 0)
    return;
  set(SOL_SOCKET, SO_REUSEADDR, 0);
  port.bound = std::move(made);
}

} // namespace

void hold_ports(char** ports, const char* record_path) {
  if (*ports == nullptr)
    return;
  const std::string path = record_path;
  const unique_fd directory{
    open(path.substr(0, path.rfind('/')).c_str(), O_RDONLY)};
  if (!lacks_launcher(directory))
    return;
  std::vector<held_port> held;
  for (; *ports != nullptr; ++ports)
    for (auto family : {AF_INET, AF_INET6})
      try_to_bind(held.emplace_back(held_port{*ports, family}));
  // Children would be born into the container's PID namespace, which has ended.
  setns(unique_fd{open("/proc/self/ns/pid", O_RDONLY)}.get(), CLONE_NEWPID);
  // An agent takes the shim's exit for the task's end.
  if (fork() != 0)
    return;
  close(report_fd);
  sigset_t stops;
  sigemptyset(&stops);
  for (auto signal : {terminate_signal, kill_signal})
    sigaddset(&stops, signal);
  for (int round = 0;
       round < hold_rounds_limit
       && sigtimedwait(&stops, nullptr, &hold_pause) < 0
       && lacks_launcher(directory) && access(record_path, F_OK) == 0;
       ++round)
    for (auto& port : held)
      if (!port.bound)
        try_to_bind(port);
  _exit(0);
}

} // namespace agora::shim
