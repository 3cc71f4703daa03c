// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/listener_guard.hpp"

#include "runtime/base/directories.hpp"
#include "runtime/contract/balancer_keys.hpp"

#include <linux/bpf.h>
#include <linux/magic.h>
#include <netinet/in.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/vfs.h>

#include <array>
#include <climits>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>

namespace agora::firewall {

namespace {

/// A program stays attached while a file here holds its link.
constexpr const char* pin_directory = "/run/agora/guards";

/// The program copies both keys from struct bpf_sk_lookup.
struct port_key {
  uint32_t protocol;
  uint32_t port;
};

struct source_key {
  /// How many bits of the other members count.
  uint32_t length;
  uint32_t family;
  /// IPv4, and then IPv6. The kernel gives the other family's as zeros.
  std::array<uint8_t, sizeof(in_addr) + sizeof(in6_addr)> addresses;
};

/// @param fill Sets the members of a bpf_attr, whose other bytes must be zero.
template <class Fill>
int call_bpf(bpf_cmd command, Fill fill) {
  bpf_attr call;
  std::memset(&call, 0, sizeof(call));
  fill(call);
  return static_cast<int>(::syscall(SYS_bpf, command, &call, sizeof(call)));
}

source_key source_key_of(const std::string& network) {
  auto bits = prefix_bits(network);
  auto is_ipv4 = bits.front() == '4';
  bits.replace(0, 1, is_ipv4 ? 0 : sizeof(in_addr) * CHAR_BIT, '0');
  source_key key{};
  key.length = sizeof(key.family) * CHAR_BIT + bits.size();
  key.family = is_ipv4 ? AF_INET : AF_INET6;
  for (size_t i = 0; i < bits.size(); ++i)
    if (bits[i] == '1')
      key.addresses.at(i / CHAR_BIT) |= 0x80U >> (i % CHAR_BIT);
  return key;
}

template <class Key>
unique_fd make_key_set(bpf_map_type type, const std::vector<Key>& keys) {
  const char value = 0;
  unique_fd map{call_bpf(BPF_MAP_CREATE, [&](bpf_attr& call) {
    call.map_type = type;
    call.key_size = sizeof(Key);
    call.value_size = sizeof(value);
    call.max_entries = keys.size() + 1;
    call.map_flags = BPF_F_NO_PREALLOC;
  })};
  for (const auto& key : keys)
    if (!map || call_bpf(BPF_MAP_UPDATE_ELEM, [&](bpf_attr& call) {
                  call.map_fd = map.get();
                  call.key = reinterpret_cast<uintptr_t>(&key);
                  call.value = reinterpret_cast<uintptr_t>(&value);
                }) != 0)
      return {};
  return map;
}

/// Drops a lookup whose port is in `ports`, unless its source is in `sources`.
std::vector<bpf_insn> lookup_program(int ports, int sources) {
  constexpr uint8_t lookup = BPF_REG_6;
  constexpr uint8_t stack = BPF_REG_10;
  constexpr int16_t key = -int16_t{sizeof(source_key)};
  constexpr int16_t word = sizeof(uint32_t);
  std::vector<bpf_insn> program{
    {BPF_ALU64 | BPF_MOV | BPF_X, lookup, BPF_REG_1, 0, 0}};
  auto copy = [&](int16_t from, int16_t to) {
    program.push_back({BPF_LDX | BPF_MEM | BPF_W, BPF_REG_1, lookup, from, 0});
    program.push_back({BPF_STX | BPF_MEM | BPF_W, stack, BPF_REG_1, to, 0});
  };
  auto leave = [&](sk_action verdict) {
    program.push_back({BPF_ALU64 | BPF_MOV, BPF_REG_0, 0, 0, verdict});
    program.push_back({BPF_JMP | BPF_EXIT, 0, 0, 0, 0});
  };
  auto leave_unless_in = [&](int map, sk_action verdict) {
    program.insert(
      program.end(),
      // NOLINTNEXTLINE(misc-redundant-expression): two of these are 0.
      {{BPF_LD | BPF_DW | BPF_IMM, BPF_REG_1, BPF_PSEUDO_MAP_FD, 0, map},
       {},
       {BPF_ALU64 | BPF_MOV | BPF_X, BPF_REG_2, stack, 0, 0},
       {BPF_ALU64 | BPF_ADD, BPF_REG_2, 0, 0, key},
       {BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_map_lookup_elem},
       {BPF_JMP | BPF_JNE, BPF_REG_0, 0, 2, 0}});
    leave(verdict);
  };
  copy(offsetof(bpf_sk_lookup, protocol), key);
  copy(offsetof(bpf_sk_lookup, local_port), key + word);
  leave_unless_in(ports, SK_PASS);
  program.push_back({BPF_ST | BPF_MEM | BPF_W, stack, 0, key,
                     (sizeof(source_key) - word) * CHAR_BIT});
  copy(offsetof(bpf_sk_lookup, family), key + word);
  // remote_ip6 follows remote_ip4.
  int16_t from = offsetof(bpf_sk_lookup, remote_ip4);
  for (int16_t to = key + 2 * word; to < 0; to += word, from += word)
    copy(from, to);
  leave_unless_in(sources, SK_DROP);
  leave(SK_PASS);
  return program;
}

unique_fd load_lookup_program(const std::set<uint32_t>& ports,
                              const std::set<std::string>& sources) {
  std::vector<port_key> port_keys;
  port_keys.reserve(ports.size());
  for (auto port : ports)
    port_keys.push_back({IPPROTO_TCP, port});
  std::vector<source_key> source_keys;
  source_keys.reserve(sources.size());
  for (const auto& source : sources)
    source_keys.push_back(source_key_of(source));
  auto port_set = make_key_set(BPF_MAP_TYPE_HASH, port_keys);
  auto source_set = make_key_set(BPF_MAP_TYPE_LPM_TRIE, source_keys);
  if (!port_set || !source_set)
    return {};
  auto program = lookup_program(port_set.get(), source_set.get());
  return unique_fd{call_bpf(BPF_PROG_LOAD, [&](bpf_attr& call) {
    call.prog_type = BPF_PROG_TYPE_SK_LOOKUP;
    call.expected_attach_type = BPF_SK_LOOKUP;
    call.insns = reinterpret_cast<uintptr_t>(program.data());
    call.insn_cnt = program.size();
    call.license = reinterpret_cast<uintptr_t>("Apache-2.0");
  })};
}

/// The former link goes only now, so the ports are never without one.
bool replace_pin(const unique_fd& link, const std::string& pin) {
  make_directories(pin_directory, 0755);
  if (struct statfs mounted{};
      ::statfs(pin_directory, &mounted) != 0
      || (mounted.f_type != BPF_FS_MAGIC
          && ::mount("bpf", pin_directory, "bpf", 0, "mode=0700") != 0))
    return false;
  auto draft = pin + "-draft";
  ::unlink(draft.c_str());
  auto pinned = call_bpf(BPF_OBJ_PIN, [&](bpf_attr& call) {
    call.pathname = reinterpret_cast<uintptr_t>(draft.c_str());
    call.bpf_fd = link.get();
  });
  return pinned == 0 && std::rename(draft.c_str(), pin.c_str()) == 0;
}

} // namespace

listener_guard::listener_guard(const std::string& agent)
  : pin_(pin_directory + ("/" + agent)) {
  // nop
}

bool listener_guard::attach(const unique_fd& program) {
  if (link_)
    return call_bpf(BPF_LINK_UPDATE,
                    [&](bpf_attr& call) {
                      call.link_update.link_fd = link_.get();
                      call.link_update.new_prog_fd = program.get();
                    })
           == 0;
  const unique_fd space{
    ::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)};
  link_ = unique_fd{call_bpf(BPF_LINK_CREATE, [&](bpf_attr& call) {
    call.link_create.prog_fd = program.get();
    call.link_create.target_fd = space.get();
    call.link_create.attach_type = BPF_SK_LOOKUP;
  })};
  return link_ && replace_pin(link_, pin_);
}

status listener_guard::restrict_ports(const std::set<uint32_t>& ports,
                                      const std::set<std::string>& sources) {
  if (link_ && ports == ports_ && sources == sources_)
    return {};
  status err;
  if (!ports.empty()) {
    if (auto program = load_lookup_program(ports, sources);
        program && attach(program)) {
      ports_ = ports;
      sources_ = sources;
      return {};
    }
    err = fail(errc::io_failed, "cannot attach an eBPF program: "
                                  + std::generic_category().message(errno));
  }
  // An outdated program would refuse new machines, or a port's next user.
  ::unlink(pin_.c_str());
  link_ = {};
  return err;
}

void remove_listener_guards() {
  // Tasks' copies of the mount would keep its files.
  std::error_code ignored;
  std::filesystem::remove_all(pin_directory, ignored);
  ::umount2(pin_directory, MNT_DETACH);
  ::rmdir(pin_directory);
}

} // namespace agora::firewall
