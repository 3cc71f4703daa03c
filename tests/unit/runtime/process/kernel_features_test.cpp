// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/kernel_features.hpp"

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <cerrno>
#include <thread>

namespace agora {
namespace {

/// Runs the check in a thread that lacks one system call, as on an old kernel.
std::string check_without(unsigned call) {
  std::string error;
  std::thread{[&] {
    sock_filter steps[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const sock_fprog filter{std::size(steps), steps};
    ASSERT_EQ(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    ASSERT_EQ(::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter), 0);
    error = text_of(check_kernel_features());
  }}.join();
  return error;
}

TEST(KernelFeatures, ThisKernelHasAll) {
  EXPECT_FALSE(check_kernel_features());
}

TEST(KernelFeatures, MissingCallIsNamed) {
  const std::pair<unsigned, std::string> calls[] = {
    {SYS_close_range, "close_range"},
    {SYS_openat2, "openat2"},
    {SYS_pidfd_open, "pidfd_open"},
    {SYS_pidfd_send_signal, "pidfd_send_signal"},
  };
  for (const auto& [number, name] : calls)
    EXPECT_NE(check_without(number).find("without " + name), std::string::npos)
      << name;
}

} // namespace
} // namespace agora
