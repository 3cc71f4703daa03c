// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// agora-fetch downloads a task's URIs and extracts its archives. An agent runs
// it in the sandbox before the task; runtime/process/fetch_protocol.hpp has its
// input. As a process of its own it can be killed, runs beside other fetchers,
// and handles untrusted data with the rights of the task only.
// As `agora-fetch image` it pulls a task's image, as root.

#include "runtime/base/utf8.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/http/download.hpp"
#include "runtime/isolation/host_files.hpp"
#include "runtime/isolation/image_layers.hpp"
#include "runtime/isolation/task_pause.hpp"
#include "runtime/json/base64.hpp"
#include "runtime/process/fetch_protocol.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/process/user_lookup.hpp"
#include "tools/agora-fetch/base_pull.hpp"
#include "tools/agora-fetch/build_runner.hpp"
#include "tools/agora-fetch/cluster_runner.hpp"
#include "tools/agora-fetch/disk_guard.hpp"
#include "tools/agora-fetch/download_cache.hpp"
#include "tools/agora-fetch/extraction.hpp"
#include "tools/agora-fetch/image_pull.hpp"
#include "tools/agora-fetch/pull_tools.hpp"
#include "tools/agora-fetch/volume_runner.hpp"

#include <sys/prctl.h>
#include <sys/stat.h>

#include <cerrno>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <grp.h>
#include <optional>
#include <unistd.h>

namespace agora {
namespace {

status system_failure(const std::string& what) {
  return fail(errc::io_failed,
              what + ": " + std::generic_category().message(errno));
}

/// Returns the exit code. The agent takes the last line for the cause.
int report(const status& err) {
  if (err)
    std::fprintf(stderr, "%s\n", printable(text_of(err)).c_str());
  return err ? 1 : 0;
}

int report_pull(const status& err) {
  auto code = report(err);
  // Registries say these of an image that they do not have.
  return mentions(text_of(err), {"manifest unknown", "name unknown",
                                 "access to the resource is denied"})
           ? missing_image_exit_code
           : code;
}

status become(const user_ids& user) {
  if (::setgroups(user.groups.size(), user.groups.data()) != 0
      || ::setgid(user.gid) != 0 || ::setuid(user.uid) != 0)
    return system_failure("cannot switch to user " + user.name);
  // A change of user has cleared the shim's setting.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  // Tasks of this user must not reach the cache through /proc.
  ::prctl(PR_SET_DUMPABLE, 0);
  // The shim created these as root, and the task must be able to append.
  for (const auto& [name, stream] :
       {std::pair{"stdout", 1}, std::pair{"stderr", 2}}) {
    ::unlink(name);
    const unique_fd file{
      ::open(name, O_WRONLY | O_CREAT | O_EXCL | O_APPEND, 0644)};
    if (!file || ::dup2(file.get(), stream) < 0)
      return system_failure(std::string{"cannot create "} + name);
  }
  return {};
}

/// Creates a file in the sandbox, with its directories. An earlier archive may
/// have left symbolic links on the way; none is followed.
result<unique_fd> create_in_sandbox(const std::filesystem::path& file,
                                    mode_t mode) {
  constexpr int how = O_NOFOLLOW | O_CLOEXEC;
  unique_fd directory{::open(".", O_DIRECTORY | how)};
  for (const auto& name : file.parent_path()) {
    ::mkdirat(directory.get(), name.c_str(), 0755);
    unique_fd below{::openat(directory.get(), name.c_str(), O_DIRECTORY | how)};
    if (!below)
      return system_failure("cannot enter '" + name.string() + "'");
    directory = std::move(below);
  }
  // As in Mesos, a later URI replaces an earlier file.
  ::unlinkat(directory.get(), file.filename().c_str(), 0);
  unique_fd created{::openat(directory.get(), file.filename().c_str(),
                             O_RDWR | O_CREAT | O_EXCL | how, mode)};
  if (!created)
    return system_failure("cannot create '" + file.string() + "'");
  return created;
}

status copy_step(const fetch_plan& plan, const fetch_step& step) {
  auto work_dir = std::filesystem::path{plan.cache_root}.parent_path();
  auto from = host_files{plan.host_paths, work_dir}.open(step.url);
  if (!from)
    return from.error();
  struct stat info {};
  ::fstat(from->get(), &info);
  auto file = create_in_sandbox(step.file, (info.st_mode & 0777)
                                             | (step.executable ? 0711 : 0600));
  if (!file)
    return file.error();
  return copy_whole_file(from->get(), file->get())
           ? status{}
           : system_failure("cannot copy it");
}

status download_step(const fetch_plan& plan, const fetch_step& step,
                     const std::optional<download_cache>& cache) {
  if (step.url.starts_with('/'))
    return copy_step(plan, step);
  auto file = create_in_sandbox(step.file, step.executable ? 0755 : 0644);
  if (!file)
    return file.error();
  return step.cache && cache ? download_cached(*cache, step.url, file->get())
                             : download(step.url, file->get());
}

status run_steps(const fetch_plan& plan,
                 const std::optional<download_cache>& cache) {
  for (const auto& step : plan.steps) {
    if (auto err
        = step.url.empty() ? status{} : download_step(plan, step, cache))
      return fail(code_of(err),
                  "cannot get " + redacted_url(step.url) + ": " + text_of(err));
    if (step.extract == archive_kind::none)
      continue;
    if (auto err = extract(step.file, step.extract)) {
      if (cache && step.cache)
        forget_cached(*cache, step.url);
      return fail(code_of(err),
                  "cannot extract '" + step.file + "': " + text_of(err));
    }
  }
  return {};
}

int fetch(const fetch_plan& plan) {
  if (plan.steps.empty())
    return report(
      fail(errc::invalid_argument, "agora-fetch is run by agents only"));
  std::optional<user_ids> user;
  if (!plan.user.empty()) {
    auto found = look_up_user(plan.user);
    if (!found)
      return report(found.error());
    if (found->uid != ::geteuid())
      user = std::move(*found);
  }
  auto uid = user ? user->uid : ::geteuid();
  auto cache = open_cache(plan, uid);
  auto code = run_within_disk(plan.disk_bytes, [&] {
    auto err = user ? become(*user) : status{};
    return report(err ? err : run_steps(plan, cache));
  });
  if (cache)
    trim_caches(plan, uid);
  return code ? *code : report(code.error());
}

} // namespace
} // namespace agora

// NOLINTBEGIN(concurrency-mt-unsafe): no other thread runs now.
int main(int count, char** arguments) {
  // libarchive converts the names in an archive to the locale's encoding.
  std::setlocale(LC_CTYPE, "C.UTF-8");
  auto variable = [](const std::string& name) {
    const auto* value = std::getenv(name.c_str());
    return std::string{value != nullptr ? value : ""};
  };
  if (count == 2 && std::string_view{arguments[1]} == "volume")
    return agora::run_volume_work();
  if (count == 2 && std::string_view{arguments[1]} == "build")
    return agora::run_build();
  if (count == 5 && std::string_view{arguments[1]} == "layer")
    return agora::report(
      agora::unpack_for_build(arguments[2], arguments[3], arguments[4]));
  if (count > 1 && std::string_view{arguments[1]} == "resume") {
    agora::guard_pause({arguments + 2, arguments + count});
    return 0;
  }
  if (count > 1 && std::string_view{arguments[1]} == "cluster")
    return agora::report(
      agora::run_cluster_work({arguments + 2, arguments + count}));
  if (count < 2 || std::string_view{arguments[1]} != "image")
    return agora::fetch(agora::read_fetch_plan(variable));
  std::optional<std::string> login;
  if (const auto* encoded = std::getenv(agora::pull_login_variable)) {
    login = agora::from_base64(encoded);
    ::unsetenv(agora::pull_login_variable);
    ::setenv("REGISTRY_AUTH_FILE", "/proc/self/fd/0", 1);
    // A core dump would put the login on the disk.
    ::prctl(PR_SET_DUMPABLE, 0);
  }
  auto plan = agora::read_pull_plan({arguments, arguments + count});
  if (auto taken = std::ssize(agora::pull_plan_arguments(plan));
      plan.reference == agora::builder_image && count > taken)
    return agora::report(agora::pull_base_images(
      plan, login, {arguments + taken, arguments + count}));
  return agora::report_pull(agora::pull_image(
    plan, login,
    std::string_view{arguments[count - 1]} == agora::stacks_layers_argument));
}
// NOLINTEND(concurrency-mt-unsafe)
