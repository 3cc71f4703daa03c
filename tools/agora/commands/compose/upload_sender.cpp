// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/upload_sender.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/push_sender.hpp"

#include "agora/planning/uploads.pb.h"

#include <sys/prctl.h>

#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>

namespace agora::compose {

namespace {

project_flags flags_of_upload(const planning::ProjectUpload& wish) {
  project_flags flags;
  flags.project.project_name = wish.project();
  flags.project.files = split_words(wish.file(), ",");
  flags.project.profiles = split_words(wish.profile(), ",");
  flags.project.overrides = split_words(wish.override(), ",");
  flags.domains = split_words(wish.domain(), ",");
  flags.ports = split_words(wish.port(), ",");
  flags.build = wish.build();
  flags.remove_orphans = wish.remove_orphans();
  if (!wish.commit().empty())
    flags.release.commit = wish.commit();
  flags.release.message = wish.message();
  flags.release.rolls_back = wish.rollback();
  flags.release.images_from = wish.images_from();
  flags.request = wish.request();
  return flags;
}

status send_wish(const planning::ProjectUpload& wish,
                 const std::filesystem::path& directory) {
  tool_settings tool{.masters = {}, .tenant = wish.tenant(), .yes = true};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread has started yet.
  const auto* masters = std::getenv("AGORA_MASTER");
  for (const auto& text : split_words(masters != nullptr ? masters : "", ","))
    if (auto address = parse_address(text))
      tool.masters.push_back(*address);
  if (tool.masters.empty())
    return fail(errc::unreachable, "this master knows no masters");
  load_process_credentials_by([] {
    return read_credentials("", "");
  });
  app_settings app;
  app.dry_run = wish.dry_run();
  app.pull = wish.pull();
  app.wait = !wish.removes();
  app.wait_timeout = std::chrono::seconds{wish.wait_timeout()};
  if (wish.removes())
    return remove_project(tool, app, wish.project(), wish.request());
  auto flags = flags_of_upload(wish);
  flags.upload = directory / uploads::files;
  return wish.has_push() ? send_push(tool, app, flags, wish.push())
                         : bring_up(tool, app, flags);
}

} // namespace

int send_upload(const std::string& directory, const std::string& master) {
  // A master that starts again empties the directory. This process would then
  // release the project without its files.
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0
      || std::to_string(::getppid()) != master)
    return static_cast<int>(tool_exit::failed);
  const std::filesystem::path place{directory};
  const unique_fd output{::open((place / uploads::output).c_str(),
                                O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC,
                                0600)};
  planning::ProjectUpload wish;
  if (!output || ::dup2(output.get(), STDOUT_FILENO) < 0
      || ::dup2(output.get(), STDERR_FILENO) < 0
      || !wish.ParseFromFileDescriptor(STDIN_FILENO))
    return static_cast<int>(tool_exit::usage);
  auto failed = send_wish(wish, place);
  return static_cast<int>(failed ? report(failed) : tool_exit::ok);
}

} // namespace agora::compose
