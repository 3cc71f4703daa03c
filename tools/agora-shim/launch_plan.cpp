// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/launch_plan.hpp"

#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/files/file_commands.hpp"
#include "runtime/process/proc_stat.hpp"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cstdlib>
#include <fcntl.h>

namespace agora::shim {

namespace {

bool map_spec(int fd, spec_view& spec) {
  struct stat found {};
  if (fstat(fd, &found) != 0 || found.st_size <= 0)
    return false;
  auto size = static_cast<size_t>(found.st_size);
  auto* memory
    = mmap(nullptr, size, PROT_READ, MAP_SHARED | MAP_POPULATE, fd, 0);
  return memory != MAP_FAILED
         && parse_spec(static_cast<char*>(memory), size, spec);
}

/// Points to `count` strings at `text`, and returns the one after them.
char* point_to(char* text, uint32_t count, std::vector<char*>& pointers) {
  for (uint32_t i = 0; i < count; ++i, text = next_string(text))
    pointers.push_back(text);
  pointers.push_back(nullptr);
  return text;
}

bool has_variable(const std::vector<char*>& environment,
                  std::string_view other) {
  auto name = other.substr(0, other.find('=') + 1);
  return std::ranges::any_of(environment, [&](const char* one) {
    return one != nullptr && std::string_view{one}.starts_with(name);
  });
}

/// A shim's first child is its container's init, and the second its task.
unique_fd open_child_of(const std::string& shim, int position) {
  auto find_child = [&] {
    const auto children
      = read_small_file("/proc/" + shim + "/task/" + shim + "/children");
    std::string_view rest = children;
    uint64_t pid = 0;
    for (int i = 0; i < position; ++i)
      if (!take_number(rest, pid))
        return uint64_t{0};
    return pid;
  };
  auto pid = find_child();
  unique_fd child{static_cast<int>(syscall(SYS_pidfd_open, pid, 0))};
  return find_child() == pid ? std::move(child) : unique_fd{};
}

} // namespace

bool launch_plan::serves_files() const {
  return std::string_view{spec.program} == files::command_program;
}

bool read_launch_plan(int fd, launch_plan& plan) {
  if (!map_spec(fd, plan.spec)
      || (plan.spec.isolation != nullptr
          && !decode_isolation(plan.spec.isolation, plan.isolation)))
    return false;
  const auto& header = *plan.spec.header;
  point_to(point_to(plan.spec.strings, header.arguments, plan.arguments),
           header.variables, plan.environment);
  plan.user = plan.spec;
  return true;
}

char* find_option(const char* name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the shim has one thread.
  return std::getenv(name);
}

stop_request stop_request_of(const launch_plan& plan) {
  const auto* value = find_option(stop_signal_variable);
  std::string_view text = value != nullptr ? value : "";
  uint64_t signal = 0;
  take_number(text, signal);
  const std::string_view program{plan.spec.program};
  return {static_cast<int>(signal),
          program.ends_with("sh") && !program.ends_with(".sh")
            && plan.arguments.size() > 2
            && std::string_view{plan.arguments[1]} == "-c",
          plan.isolation.docker.is_process_one,
          plan.is_nested() && plan.serves_files()};
}

bool inherit_from_parent(launch_plan& plan) {
  auto& own = plan.isolation;
  auto shim = std::to_string(own.parent_shim);
  const unique_fd file{open(("/proc/" + shim + "/fd/0").c_str(),
                            O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)};
  launch_plan parent;
  if (!file || !read_launch_plan(file.get(), parent)
      || own.parent_record != parent.spec.record_path) {
    errno = ESRCH;
    return false;
  }
  auto& theirs = parent.isolation;
  if (theirs.namespaces != 0 && !(plan.init = open_child_of(shim, 1)))
    return false;
  if (theirs.docker.is_process_one
      && !(plan.process_one = open_child_of(shim, 2)))
    return false;
  own.docker.allows_set_id = theirs.docker.allows_set_id;
  own.cgroups = std::move(theirs.cgroups);
  own.namespaces = theirs.namespaces;
  own.overlay = std::move(theirs.overlay);
  own.mounts = std::move(theirs.mounts);
  own.root_id = theirs.root_id;
  own.is_tenants = theirs.is_tenants;
  own.shared_namespaces = std::move(theirs.shared_namespaces);
  if (own.working_directory.empty())
    own.working_directory = std::move(theirs.working_directory);
  own.drops_privileges = theirs.drops_privileges;
  own.bounding_capabilities = theirs.bounding_capabilities;
  own.root_capabilities = theirs.root_capabilities;
  own.user_capabilities = theirs.user_capabilities;
  own.seccomp = std::move(theirs.seccomp);
  own.seccomp_profile = std::move(theirs.seccomp_profile);
  own.devices.groups = std::move(theirs.devices.groups);
  plan.parent = parent.spec;
  if (own.takes_parents_user)
    plan.user = parent.spec;
  for (auto* variable : parent.environment)
    if (variable != nullptr && !has_variable(plan.environment, variable))
      plan.environment.insert(plan.environment.end() - 1, variable);
  return true;
}

bool run_from_sealed_copy(char** arguments) {
  constexpr int seals
    = F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE;
  const unique_fd self{open("/proc/self/exe", O_RDONLY | O_CLOEXEC)};
  if (auto found = fcntl(self.get(), F_GET_SEALS);
      found >= 0 && (found & seals) == seals)
    return prctl(PR_SET_NAME, program_name.data()) == 0;
  const unique_fd copy{
    memfd_create(program_name.data(), MFD_CLOEXEC | MFD_ALLOW_SEALING)};
  ssize_t sent = 0;
  while ((sent = sendfile(copy.get(), self.get(), nullptr, max_spec_bytes))
         > 0) {
  }
  return sent == 0 && fcntl(copy.get(), F_ADD_SEALS, seals) == 0
         && fexecve(copy.get(), arguments, environ) == 0;
}

} // namespace agora::shim
