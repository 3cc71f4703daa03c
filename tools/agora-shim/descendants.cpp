// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/descendants.hpp"

#include "runtime/process/proc_stat.hpp"
#include "runtime/process/shim/shim_protocol.hpp"

#include <sys/mman.h>
#include <sys/syscall.h>

#include <csignal>
#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

namespace agora::shim {
namespace {

/// The kernel's largest pid_max. Only the pages in use take memory.
constexpr size_t descendants_limit = size_t{1} << 22;

constexpr std::string_view zero_byte{"\0", 1};

/// Calls `visit` with each pid in a `children` file of /proc.
template <class Visitor>
void read_children(const char* path, Visitor visit) {
  auto fd = open(path, O_RDONLY | O_CLOEXEC);
  if (fd < 0)
    return;
  char bytes[4096];
  size_t kept = 0;
  for (;;) {
    auto size = read(fd, bytes + kept, sizeof(bytes) - kept);
    if (size <= 0)
      break;
    const std::string_view text{bytes, kept + static_cast<size_t>(size)};
    // Each number ends with a space; the last may be cut off here.
    auto whole = text.substr(0, text.rfind(' ') + 1);
    auto rest = text.substr(whole.size());
    uint64_t pid = 0;
    while (take_number(whole, pid))
      visit(static_cast<pid_t>(pid));
    kept = rest.size();
    std::memmove(bytes, rest.data(), kept);
  }
  close(fd);
}

/// Calls `visit` with the children of every thread of `parent`.
template <class Visitor>
void for_each_child(pid_t parent, Visitor visit) {
  record_text threads;
  threads.add("/proc/").add(static_cast<uint64_t>(parent)).add("/task/");
  auto fd = open(record_text{threads}.add(zero_byte).view().data(),
                 O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0)
    return;
  alignas(dirent64) char bytes[4096];
  for (long size = 0;
       (size = syscall(SYS_getdents64, fd, bytes, sizeof(bytes))) > 0;) {
    for (long at = 0; at < size;) {
      const auto* entry = reinterpret_cast<const dirent64*>(bytes + at);
      at += entry->d_reclen;
      auto path = threads;
      path.add(entry->d_name).add("/children").add(zero_byte);
      if (entry->d_name[0] != '.')
        read_children(path.view().data(), visit);
    }
  }
  close(fd);
}

void terminate(pid_t target) {
  kill(target, SIGTERM);
  kill(target, SIGCONT);
}

void signal_descendants(pid_t group, void (*send)(pid_t)) {
  constexpr auto bytes = descendants_limit * sizeof(pid_t);
  auto* memory = mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory != MAP_FAILED) {
    // List first: once processes exit, their children move up in the tree.
    auto* found = static_cast<pid_t*>(memory);
    size_t count = 0;
    found[count++] = getpid();
    for (size_t at = 0; at < count; ++at)
      for_each_child(found[at], [&](pid_t child) {
        if (count < descendants_limit)
          found[count++] = child;
      });
    for (size_t at = 1; at < count; ++at)
      if (syscall(SYS_getpgid, found[at]) != group)
        send(found[at]);
    munmap(memory, bytes);
  }
  if (group != 0)
    send(-group);
}

} // namespace

void terminate_descendants(pid_t group) {
  signal_descendants(group, terminate);
}

void kill_descendants(pid_t group) {
  signal_descendants(group, [](pid_t target) {
    kill(target, SIGKILL);
  });
}

bool has_live_child(pid_t parent) {
  auto is_found = false;
  for_each_child(parent, [&](pid_t child) {
    record_text path;
    path.add("/proc/").add(static_cast<uint64_t>(child)).add("/stat");
    process_stat seen;
    is_found |= load_process_stat(path.add(zero_byte).view().data(), seen)
                && seen.state != 'Z';
  });
  return is_found;
}

void kill_children() {
  read_children("/proc/thread-self/children", [](pid_t child) {
    kill(child, SIGKILL);
  });
}

} // namespace agora::shim
