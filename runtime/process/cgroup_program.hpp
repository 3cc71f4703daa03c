// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/unique_fd.hpp"

#include <linux/bpf.h>
#include <sys/syscall.h>

#include <cstdint>
#include <cstring>
#include <fcntl.h>
#include <string>
#include <vector>

namespace agora {

/// Replaces the eBPF program at one hook of a v2 cgroup. False with errno.
inline bool attach_cgroup_program(const std::string& path, bpf_prog_type type,
                                  bpf_attach_type hook,
                                  const std::vector<bpf_insn>& program) {
  const unique_fd cgroup{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!cgroup)
    return false;
  // The kernel requires every unused byte of the union to be zero.
  bpf_attr call;
  std::memset(&call, 0, sizeof(call));
  call.prog_type = type;
  call.expected_attach_type = hook;
  call.insns = reinterpret_cast<uintptr_t>(program.data());
  call.insn_cnt = static_cast<uint32_t>(program.size());
  call.license = reinterpret_cast<uintptr_t>("Apache-2.0");
  const unique_fd loaded{
    static_cast<int>(::syscall(SYS_bpf, BPF_PROG_LOAD, &call, sizeof(call)))};
  if (!loaded)
    return false;
  std::memset(&call, 0, sizeof(call));
  call.target_fd = static_cast<uint32_t>(cgroup.get());
  call.attach_bpf_fd = static_cast<uint32_t>(loaded.get());
  call.attach_type = hook;
  return ::syscall(SYS_bpf, BPF_PROG_ATTACH, &call, sizeof(call)) == 0;
}

} // namespace agora
