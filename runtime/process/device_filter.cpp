// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/device_filter.hpp"

#include "runtime/process/cgroup_program.hpp"

#include <cstddef>

namespace agora {

bool deny_devices(const std::string& cgroup,
                  const std::vector<device_rule>& denied) {
  constexpr uint8_t verdict = BPF_REG_0;
  constexpr uint8_t field = BPF_REG_2;
  constexpr bpf_insn leave{BPF_JMP | BPF_EXIT, 0, 0, 0, 0};
  auto load = [](int16_t offset) {
    return bpf_insn{BPF_LDX | BPF_MEM | BPF_W, field, BPF_REG_1, offset, 0};
  };
  auto skip_if = [](uint8_t test, uint32_t value, int16_t count) {
    return bpf_insn{static_cast<uint8_t>(BPF_JMP | test), field, 0, count,
                    static_cast<int32_t>(value)};
  };
  std::vector<bpf_insn> program{{BPF_ALU64 | BPF_MOV, verdict, 0, 0, 0}};
  for (const auto& rule : denied) {
    // The low half of `access_type` is the device's type.
    auto other_type = rule.is_block ? BPF_DEVCG_DEV_CHAR : BPF_DEVCG_DEV_BLOCK;
    auto access = (rule.reads ? BPF_DEVCG_ACC_READ : 0)
                  | (rule.writes ? BPF_DEVCG_ACC_WRITE : 0);
    // All jumps lead to the next rule.
    program.insert(program.end(),
                   {load(offsetof(bpf_cgroup_dev_ctx, major)),
                    skip_if(BPF_JNE, rule.major, 7),
                    load(offsetof(bpf_cgroup_dev_ctx, minor)),
                    skip_if(BPF_JNE, rule.minor, 5),
                    load(offsetof(bpf_cgroup_dev_ctx, access_type)),
                    skip_if(BPF_JSET, other_type, 3),
                    {BPF_ALU64 | BPF_AND, field, 0, 0, access << 16},
                    skip_if(BPF_JEQ, 0, 1),
                    leave});
  }
  program.insert(program.end(),
                 {{BPF_ALU64 | BPF_MOV, verdict, 0, 0, 1}, leave});
  return attach_cgroup_program(cgroup, BPF_PROG_TYPE_CGROUP_DEVICE,
                               BPF_CGROUP_DEVICE, program);
}

} // namespace agora
