// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "runtime/process/files/staged_tree.hpp"
#include "tools/agora/commands/container/container_files.hpp"

#include <cstdio>
#include <fcntl.h>

namespace agora {

namespace {

/// Where TASK ends; npos for a local path, which may begin with "./" to have a
/// colon.
size_t end_of_task(const std::string& argument) {
  return argument.starts_with('.') ? std::string::npos : argument.find(':');
}

/// "." if only what is within it is copied.
std::string name_of_source(std::string path) {
  path.erase(path.find_last_not_of('/') + 1);
  path.erase(0, path.rfind('/') + 1);
  return path.empty() || path == ".." ? "." : path;
}

result<std::string> copy_in(const container_files& remote,
                            const std::string& source,
                            const std::string& path) {
  uint64_t total = 0;
  auto unread = files::walk_tree(AT_FDCWD, source, [&](const auto& entry) {
    total += entry.size;
    return files::walk::proceed;
  });
  if (!unread.empty())
    return fail(errc::io_failed, unread);
  copy_progress progress{source, total};
  if (auto failed
      = remote.run({"receive", path, name_of_source(source)}, [&](int socket) {
          return progress.stream_on(socket).write_tree(source);
        }))
    return failed;
  return progress.amount();
}

result<std::string> copy_out(const container_files& remote,
                             const std::string& path,
                             const std::string& destination) {
  copy_progress progress{path, 0};
  files::staged_tree copy{{}};
  if (auto failed = remote.run({"send", path}, [&](int socket) {
        return copy.receive(
          progress.stream_on(socket),
          files::place_of_copy(destination, name_of_source(path)));
      }))
    return failed;
  if (auto failed = copy.commit(); !failed.empty())
    return fail(errc::io_failed, printable(failed));
  return progress.amount();
}

} // namespace

status copy_files(const tool_settings& settings, const std::string& source,
                  const std::string& destination, const std::string& user) {
  auto is_outward = end_of_task(source) != std::string::npos;
  const auto& far = is_outward ? source : destination;
  const auto& local = is_outward ? destination : source;
  auto cut = end_of_task(far);
  if (cut == 0 || cut >= far.size() - 1 || local.empty() || local == "-"
      || end_of_task(local) != std::string::npos)
    return fail(errc::invalid_config,
                "cp: give one local path and one TASK:PATH, as in: agora cp "
                "/shop/web:/var/www/uploads .");
  cluster_client cluster{settings.masters, settings.timeout};
  auto task = find_awake_task(settings, cluster, far.substr(0, cut));
  auto remote
    = task ? container_files::of(settings, cluster, *task) : task.error();
  if (!remote)
    return remote.error();
  remote->user = user;
  auto amount = is_outward ? copy_out(*remote, far.substr(cut + 1), local)
                           : copy_in(*remote, local, far.substr(cut + 1));
  if (!amount)
    return fail(code_of(amount.error()),
                source + ": " + text_of(amount.error()));
  std::fprintf(stderr, "copied %s to %s\n", amount->c_str(),
               printable(destination).c_str());
  return {};
}

} // namespace agora
