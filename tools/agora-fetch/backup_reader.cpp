// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/backup/restore_choice.hpp"
#include "runtime/backup/runner_protocol.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora-fetch/dump_stream.hpp"
#include "tools/agora-fetch/volume_job.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <set>

namespace agora {

namespace {

namespace fs = std::filesystem;
using v1::VolumeWork;

/// As a rename, which a mount point does not allow.
void move_into_mount(const fs::path& from, const fs::path& mount) {
  for (const auto& entry :
       std::vector<fs::path>{fs::directory_iterator{from}, {}})
    fs::rename(entry, mount / entry.filename());
  // Without root, it has that owner already.
  if (struct stat info{}; ::stat(from.c_str(), &info) == 0)
    std::ignore = ::chown(mount.c_str(), info.st_uid, info.st_gid);
  fs::permissions(mount, fs::status(from).permissions());
  fs::remove(from);
}

struct backup_reader : volume_job {
  const volume::Backup& backup;
  bool is_dump = backup.form() == "command";
  double headroom
    = std::strtod(own_variable(runner::headroom_variable).c_str(), nullptr);

  status run() {
    if (work.type() == VolumeWork::VERIFY)
      return run_trial();
    if (work.type() == VolumeWork::FEED)
      return feed();
    return is_dump ? read(dump_call()) : restore();
  }

  /// A second copy must not take the last room from the app that still runs.
  status check_room(uint64_t bytes = 0) const {
    uint64_t room = 0;
    // The sizes of single volumes are unknown, so all of their disks count.
    std::set<uint64_t> disks;
    for (const auto& one : work.volumes())
      if (struct stat info{}; ::stat(one.name().c_str(), &info) == 0) {
        auto space = fs::space(one.name());
        auto reserve = std::min(space.capacity / 50, uintmax_t{256} << 20)
                       + static_cast<uintmax_t>(
                         headroom * static_cast<double>(space.capacity));
        if (space.available < reserve)
          return fail(errc::store_full, "the agent's disk is full");
        if (disks.insert(info.st_dev).second)
          room += space.available - reserve;
      }
    return bytes <= room ? status{}
                         : fail(errc::store_full,
                                "the backup has " + std::to_string(bytes >> 20)
                                  + " MiB, and the agent's disk has room for "
                                  + std::to_string(room >> 20));
  }

  status run_trial() {
    if (is_dump != (work.form() == VolumeWork::COMMAND))
      return fail(errc::not_found, "the backup has another form than the app's "
                                   "`backup`; make a new one first");
    auto err = is_dump ? status{} : restore();
    if (!err)
      err = feed();
    // A lack of room says nothing about the backup.
    if (code_of(err) == errc::store_full)
      return err;
    auto note = scratch / "trial";
    std::ofstream{note} << (err ? text_of(err) : "passed") << '\n';
    auto unrecorded = program.run(
      {{"backup", "--host=agora", "--stdin", "--stdin-filename=trial",
        "--tag=" + trial_tags(backup.id(), !err)},
       long_lock_wait,
       note});
    return err ? fail(errc::io_failed,
                      "backup " + backup.id().substr(0, 8)
                        + " has failed its trial: " + text_of(err))
               : unrecorded;
  }

  /// A repository that is full, read-only or locked by a dead machine must
  /// still give its data back.
  status read(restic_call call) {
    call.lock_wait = short_lock_wait;
    auto err = program.run(call);
    call.arguments.emplace_back("--no-lock");
    return err && program.said("unable to create lock") ? program.run(call)
                                                        : err;
  }

  restic_call dump_call() const {
    return {.arguments = {"dump", backup.id(), "/dump"}, .output = "/dev/null"};
  }

  /// Has the agent run the work's command. After a trial of files, it gets no
  /// input.
  status feed() {
    auto call = dump_call();
    call.check = [this] {
      return check_room();
    };
    return dump_stream{files}.feed(
      [this](const restic_call& fed) {
        return is_dump || work.type() == VolumeWork::FEED ? read(fed)
                                                          : status{};
      },
      call);
  }

  /// By the names of the volumes, their directories in the backup. A restore's
  /// volumes are named so already, but a trial's have today's names.
  result<std::map<std::string, std::string>> find_sources() const {
    std::map<std::string, std::string> same;
    std::vector<restore_target> present;
    for (const auto& volume : work.volumes()) {
      const auto& name = volume.name();
      std::error_code none;
      same[name] = name;
      present.push_back(
        {name, name,
         fs::read_symlink(files / runner::identities / name, none)});
    }
    return work.type() == VolumeWork::VERIFY
             ? match_volumes(backup, std::move(present))
             : same;
  }

  status restore() {
    auto sources = find_sources();
    if (!sources)
      return fail(errc::not_found, text_of(sources.error()));
    auto has_sparse = !program.run({{"restore", "--sparse", "--help"}});
    // Holes count in a backup's size, and so do volumes that are left out.
    auto is_size_known
      = !has_sparse && std::ssize(*sources) == backup.volumes_size();
    if (auto err = check_room(is_size_known ? backup.bytes() : 0))
      return err;
    for (const auto& [name, source] : *sources)
      if (auto err = restore_volume(name, source, has_sparse))
        return err;
    return {};
  }

  status restore_volume(const std::string& name, const std::string& source,
                        bool has_sparse) {
    if (std::ranges::count(backup.volumes(), source) == 0)
      return fail(
        errc::not_found,
        "the backup has no volume " + source + ", only "
          + join_words({backup.volumes().begin(), backup.volumes().end()},
                       ", "));
    // Restic would replace a link by a directory, and cannot rename one.
    auto place = fs::canonical(name);
    auto target = fs::is_symlink(name) ? place.parent_path() / ".restic"
                  : source != name     ? place / ".agora-restoring"
                                       : ".";
    restic_call call{
      {"restore", backup.id(), "--include=/" + source, "--target", target}};
    call.check = [this] {
      return check_room();
    };
    if (has_sparse)
      call.arguments.emplace_back("--sparse");
    if (auto err = read(call); err || target == ".")
      return err;
    if (fs::is_symlink(name))
      fs::rename(target / source, place);
    else
      move_into_mount(target / source, place);
    fs::remove(target);
    return {};
  }
};

} // namespace

status read_backup(const volume_job& job, const volume::Backup& backup) {
  return backup_reader{job, backup}.run();
}

} // namespace agora
