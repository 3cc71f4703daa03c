// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/isolation_spec.hpp"
#include "runtime/process/shim/shim_protocol.hpp"
#include "runtime/process/unique_fd.hpp"

#include <array>
#include <cerrno>
#include <string>
#include <vector>

namespace agora::shim {

/// Why a task's program was not executed. Child processes fill it in shared
/// memory.
struct start_failure {
  start_step step = start_step::none;
  int error_number = 0;
  std::array<char, 256> detail{};

  /// Takes errno. Returns false, for the caller to pass on.
  bool set(start_step failed, std::string_view about = {}) {
    error_number = errno;
    about.copy(detail.data(), detail.size() - 1);
    step = failed;
    return false;
  }
};

/// How a task is asked to exit.
struct stop_request {
  /// For its first process; 0: all its processes get SIGTERM.
  int signal = 0;
  /// The first process is a shell, which would not pass the signal on. So its
  /// process group gets it.
  bool is_for_group = false;
  /// See stop_tracer.hpp.
  bool is_process_one = false;
  /// It exits by itself at the end of its input, so a kill begins with that.
  bool cleans_up = false;
};

/// What to start: the specification, with what it inherits from its parent.
struct launch_plan {
  spec_view spec;
  isolation_spec isolation;
  /// The specifications that have the user, and the limits to set first.
  spec_view user;
  spec_view parent;
  /// Each ends with null.
  std::vector<char*> arguments;
  std::vector<char*> environment;
  /// The init process of the namespaces to enter, if there are any.
  unique_fd init;
  /// In a nested container: its parent's task, if that has a pid namespace of
  /// its own.
  unique_fd process_one;
  /// Init's pid on the host, for hooks; 0 in a nested container.
  pid_t init_pid = 0;
  /// The launcher has found that it needs no namespaces, filters or hooks.
  bool is_plain = false;

  bool is_nested() const {
    return isolation.parent_shim != 0;
  }

  /// Whether its program is the shim itself; see file_server.hpp.
  bool serves_files() const;
};

/// Reads the specification in the file `fd`, which stays mapped.
bool read_launch_plan(int fd, launch_plan& plan);

/// The value of a variable in the shim's own environment, or null.
char* find_option(const char* name);

stop_request stop_request_of(const launch_plan& plan);

/// Completes the plan of a nested container. False with errno if its parent
/// has ended.
bool inherit_from_parent(launch_plan& plan);

/// Starts this program again from a sealed copy in memory, unless it runs from
/// one. An image could otherwise have it executed as /proc/self/exe, and change
/// the host's file (CVE-2019-5736). False with errno.
bool run_from_sealed_copy(char** arguments);

} // namespace agora::shim
