// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/bind_sender.hpp"

#include "actors/projects/compose/translation/translation_codec.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/release.hpp"
#include "tools/agora/client/task_lookup.hpp"
#include "tools/agora/commands/compose/shim_job.hpp"
#include "tools/agora/commands/compose/upload_planner.hpp"
#include "tools/agora/commands/container/container_files.hpp"
#include "tools/agora/commands/site/site_commands.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <fcntl.h>
#include <filesystem>

namespace agora::compose {

namespace {

/// Bounds the memory of a listing.
constexpr size_t listed_files_limit = 10'000'000;

std::string number_of(size_t count, const char* noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

bool names_bind(const std::string& path, const bind_upload& bind) {
  std::error_code missing;
  return std::filesystem::equivalent(path, bind.source, missing);
}

std::string mount_path_of(const std::string& volume) {
  return "/mnt/agora" + volume;
}

/// As in Docker, the source itself may be a link.
result<file_listing> list_local(const bind_upload& bind) {
  file_listing all;
  if (bind.is_file)
    all.push_back({".", S_IFDIR});
  std::error_code ignored;
  auto failed = files::walk_tree(
    AT_FDCWD, std::filesystem::canonical(bind.source, ignored),
    [&](const files::tree_entry& entry) {
      all.push_back(entry);
      if (bind.is_file)
        all.back().path.append("/").append(uploaded_file_name);
      return bind.excluded.contains(entry.path) ? files::walk::skip_children
                                                : files::walk::proceed;
    });
  if (!failed.empty())
    return fail(errc::io_failed, failed + "; Docker's data may need sudo");
  // Docker would create these. Below a read-only mount, no container can.
  std::set<std::string> missing;
  for (std::filesystem::path path : bind.excluded)
    for (; path.has_parent_path()
           && !std::filesystem::exists(
             std::filesystem::symlink_status(bind.source / path, ignored));
         path = path.parent_path())
      missing.insert(path);
  for (const auto& path : missing)
    all.push_back({path, S_IFDIR | 0755});
  std::ranges::sort(all, {}, &files::tree_entry::path);
  return all;
}

files::failure write_upload(const bind_upload& bind, const upload_plan& plan,
                            const files::tree_stream& out) {
  const unique_fd root{
    ::open(bind.source.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  for (const auto& entry : plan.entries) {
    auto failed = out.write(entry);
    if (failed.empty() && entry.size > 0) {
      const unique_fd file{
        bind.is_file ? ::dup(root.get())
                     : files::open_plainly(root.get(), entry.path, O_RDONLY)};
      failed = file ? out.write_bytes(entry, file.get())
                    : files::cannot("read", entry.path);
    }
    if (!failed.empty())
      return failed;
  }
  return {};
}

uint64_t digest_of_listing(const file_listing& all) {
  files::upload_mark mark;
  for (const auto& one : all)
    mark.add(one);
  return mark.digest;
}

/// One bind on its way to its volume.
struct bind_sender {
  const container_files& remote;
  const std::string& volume;
  const bind_upload& bind;
  bool syncs;
  /// Gets the stamp of an upload before that changes anything.
  std::function<status(uint64_t)> announce;
  /// By --sync-only.
  bool is_named = false;
  std::string shown = shown_source(bind);
  std::string kind = bind.is_file ? "file" : "directory";
  bool is_written = true;
  bool has_sent = false;
  files::upload_mark last = {};

  status read_state() {
    return remote.run({"state", mount_path_of(volume), kind}, [&](int socket) {
      std::array<char, 128> line{};
      ::recv(socket, line.data(), line.size() - 1, MSG_WAITALL);
      const std::string_view text = line.data();
      is_written = text.substr(0, text.find(' ')) != "unwritten";
      last = files::upload_mark::parse(text.substr(text.find(' ') + 1));
      return files::failure{};
    });
  }

  [[nodiscard]] result<file_listing> list_remote() const {
    file_listing all;
    if (auto failed
        = remote.run({"list", mount_path_of(volume)}, [&](int socket) {
            return files::tree_stream{socket}.read(
              [&](files::tree_entry& entry) {
                all.push_back(std::move(entry));
                return all.size() > listed_files_limit ? "it has too many files"
                                                       : "";
              });
          }))
      return failed;
    std::ranges::sort(all, {}, &files::tree_entry::path);
    return all;
  }

  /// @param digest Of the local files that the plan is for.
  [[nodiscard]] result<std::string> transfer(upload_plan plan,
                                             uint64_t digest) const {
    copy_progress progress{"sending " + shown, plan.bytes};
    if (auto failed = remote.run(
          {is_written ? "sync" : "mirror", mount_path_of(volume), kind,
           plan.mark.text()},
          [&](int socket) -> files::failure {
            auto out = progress.stream_on(socket);
            if (auto unsent = write_upload(bind, std::exchange(plan, {}), out);
                !unsent.empty())
              return unsent;
            // The files of a database that still runs here would not fit
            // together.
            auto now = list_local(bind);
            return now && digest_of_listing(*now) == digest
                     ? out.write_end()
                     : "it has changed meanwhile; stop what writes to it, such "
                       "as Docker";
          }))
      return failed;
    return progress.amount();
  }

  void warn(const std::string& text) const {
    print_site_messages("warning: ", {shown + ": " + text});
  }

  /// Whether a written volume may get the plan's edits.
  [[nodiscard]] result<bool> may_edit(const upload_plan& plan,
                                      const file_listing& there) const {
    auto only = "--sync-only " + shown;
    if (is_named || (syncs && plan.conflict.empty()))
      return true;
    if (syncs)
      return fail(errc::conflict,
                  "a service may have changed or deleted "
                    + (bind.is_file ? "it" : printable(plan.conflict))
                    + " too. Name each bind to send, as in " + only
                    + ", but none that holds a database");
    const auto& flag = plan.conflict.empty() ? "--sync" : only;
    // Its mount would make a directory in the file's place.
    for (const auto& one : plan.entries)
      if (!S_ISDIR(one.mode) && bind.parts.contains(one.path)
          && !std::ranges::binary_search(there, one.path, {},
                                         &files::tree_entry::path))
        return fail(errc::conflict,
                    "a service has written to it, and another mounts the new "
                    "file "
                      + printable(one.path)
                      + "; unless it holds a database, use " + flag);
    warn(number_of(plan.changes, "change")
         + " not sent, since a service has written to it; unless it holds a "
           "database, use "
         + flag);
    return false;
  }

  /// Updates `last`.
  status send() {
    if (auto failed = read_state())
      return failed;
    // Files get their times from this clock, which lags behind the exact one.
    timespec began{};
    ::clock_gettime(CLOCK_REALTIME_COARSE, &began);
    auto local = list_local(bind);
    if (is_written
        && (local ? plan_edits(*local, {}, last).changes == 0
                  : !syncs && !is_named))
      return {};
    auto there = local ? list_remote() : local.error();
    if (!there)
      return there.error();
    auto digest = digest_of_listing(*local);
    auto plan = is_written ? plan_edits(std::move(*local), *there, last)
                           : plan_mirror(std::move(*local), *there);
    if (plan.spared > 0)
      warn("most of its files are missing here, so the volume keeps "
           + number_of(plan.spared, "file") + "; `agora exec` can delete them");
    if (plan.changes == 0)
      return {};
    if (auto may = is_written ? may_edit(plan, *there) : true; !may || !*may)
      return may ? status{} : may.error();
    plan.mark.sent_ns = began.tv_sec * 1'000'000'000 + began.tv_nsec;

    if (auto failed = announce(plan.mark.sent_ns))
      return failed;
    auto changes = number_of(plan.changes, "change");
    auto amount = transfer(std::move(plan), digest);
    if (!amount)
      return amount.error();
    has_sent = true;
    print_site_messages(
      "sent ", {shown + " to " + volume + ": " + changes + ", " + *amount});
    return read_state();
  }
};

/// Only root can give files their owners, but a task policy may forbid root.
result<container_files> mount_volumes(project_sender& project,
                                      const site_object& service,
                                      const std::vector<std::string>& volumes,
                                      std::optional<shim_job>& job) {
  auto mounts = to_json_array(volumes, [](const std::string& id) {
    return json_object{
      {"shared", id}, {"containerPath", mount_path_of(id)}, {"noCopy", true}};
  });
  const json_value more
    = json_object{{"container", json_object{{"volumes", std::move(mounts)}}}};
  auto run = job.emplace(project, service, "wait", more, true).await(false);
  if (!run && code_of(run.error()) == errc::permission_denied)
    run = job.emplace(project, service, "wait", more, false).await(false);
  auto& cluster = project.cluster;
  auto task
    = run ? find_one_task(cluster.masters, cluster.tool.tenant,
                          (*run)["attempts"].items().back()["taskId"].text(),
                          among_several::choose)
          : run.error();
  if (!task)
    return task.error();
  // The scheduler hears of a start before the master has logged it.
  task->set_state(v1::TASK_RUNNING);
  return container_files::of(cluster.tool, cluster.masters, *task);
}

/// A rollback could not otherwise withdraw an upload that no release follows.
status announce_upload(project_sender& project, const std::string& volume,
                       uint64_t stamp) {
  if (auto cancelled = project.check_open())
    return cancelled;
  auto failed
    = project.cluster.scheduler_of(project.jobs.tenant())
        .change(
          {"POST", "/agora/projects" + project.group + "/sent-files",
           json_object{{"volume", volume}, {"stamp", std::to_string(stamp)}}});
  static_assert(this_release == 25, "only 0.24 lacks this route");
  return code_of(failed) == errc::not_found ? status{} : failed;
}

status about_bind(const bind_upload& bind, const status& why) {
  return fail(errc::io_failed,
              "cannot send " + shown_source(bind) + ": " + text_of(why));
}

} // namespace

status size_new_binds(translation& site, const translation_options& options) {
  constexpr uint64_t default_mebibytes = 512;
  for (auto& one : site.objects) {
    if (one.kind != "volume" || !site.uploads.contains(one.id)
        || options.volumes.contains(one.id))
      continue;
    auto local = list_local(site.uploads.at(one.id));
    if (!local)
      return about_bind(site.uploads.at(one.id), local.error());
    if (auto size = 2 * (plan_mirror(std::move(*local), {}).bytes >> 20);
        size > default_mebibytes && one.fields["size"].is_null())
      one.fields.set("size", size);
  }
  return {};
}

status check_sync_flags(const translation& site, const project_flags& flags) {
  for (const auto& path : flags.sync_only)
    if (std::ranges::none_of(site.uploads, [&](const auto& entry) {
          return names_bind(path, entry.second);
        }))
      return fail(
        errc::invalid_config,
        "--sync-only: " + path
          + " is not the whole local path of a writable or large bind");
  return {};
}

status send_binds(project_sender& project, const translation& site,
                  const project_flags& flags,
                  const Question::SendBinds::Service& asked, Answer& sent) {
  std::vector<std::string> volumes;
  for (const auto& wanted : asked.binds()) {
    auto bind = site.uploads.find(wanted.volume());
    if (std::error_code unread;
        bind != site.uploads.end()
        && (bind->second.is_file
            || !std::filesystem::is_empty(bind->second.source, unread)))
      volumes.push_back(wanted.volume());
  }
  auto service = decode_object(asked.object(), project.jobs.tenant());
  if (!service || volumes.empty())
    return service ? status{} : service.error();
  std::optional<shim_job> job;
  auto remote = mount_volumes(project, *service, volumes, job);
  for (const auto& wanted : asked.binds()) {
    const auto& volume = wanted.volume();
    if (std::ranges::count(volumes, volume) == 0)
      continue;
    const auto& bind = site.uploads.at(volume);
    if (!remote) {
      // A service must never start on a volume that awaits its first files.
      auto failed = about_bind(bind, remote.error());
      if (!wanted.is_mounted())
        return failed;
      if (!project.settings.force && !wanted.is_deployed())
        return fail(errc::io_failed,
                    text_of(failed) + "; --force goes on without its edits");
      print_site_messages("warning: ", {text_of(failed)});
      continue;
    }
    bind_sender sender{
      *remote, volume, bind, flags.sync,
      std::bind_front(announce_upload, std::ref(project), volume)};
    for (const auto& path : flags.sync_only)
      sender.is_named |= names_bind(path, bind);
    if (auto failed = sender.send())
      return about_bind(bind, failed);
    if (sender.last.changed_ns != 0)
      (*sent.mutable_sent_times())[volume]
        = std::to_string(sender.last.changed_ns);
    if (sender.is_written && !sender.has_sent)
      sent.add_held_back(volume);
  }
  return {};
}

} // namespace agora::compose
