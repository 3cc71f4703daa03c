// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/port_filter.hpp"

#include "runtime/process/cgroup_program.hpp"

#include <cstddef>

namespace agora {

namespace {

/// An eBPF program that returns 0 for a denied port, and 1 for any other.
std::vector<bpf_insn> bind_program(const std::vector<port_span>& denied) {
  constexpr uint8_t verdict = BPF_REG_0;
  constexpr uint8_t address = BPF_REG_1;
  constexpr uint8_t port = BPF_REG_2;
  constexpr bpf_insn leave{BPF_JMP | BPF_EXIT, 0, 0, 0, 0};
  std::vector<bpf_insn> program{
    {BPF_LDX | BPF_MEM | BPF_W, port, address,
     offsetof(bpf_sock_addr, user_port), 0},
    {BPF_ALU | BPF_END | BPF_FROM_BE, port, 0, 0, 16},
    {BPF_ALU64 | BPF_MOV, verdict, 0, 0, 0}};
  for (auto [first, last] : denied) {
    // Both jumps lead to the next span.
    program.push_back({BPF_JMP | BPF_JLT, port, 0, 2, first});
    program.push_back({BPF_JMP | BPF_JGT, port, 0, 1, last});
    program.push_back(leave);
  }
  program.push_back({BPF_ALU64 | BPF_MOV, verdict, 0, 0, 1});
  program.push_back(leave);
  return program;
}

} // namespace

bool deny_ports(const std::string& cgroup,
                const std::vector<port_span>& denied) {
  auto program = bind_program(denied);
  return attach_cgroup_program(cgroup, BPF_PROG_TYPE_CGROUP_SOCK_ADDR,
                               BPF_CGROUP_INET4_BIND, program)
         && attach_cgroup_program(cgroup, BPF_PROG_TYPE_CGROUP_SOCK_ADDR,
                                  BPF_CGROUP_INET6_BIND, program);
}

} // namespace agora
