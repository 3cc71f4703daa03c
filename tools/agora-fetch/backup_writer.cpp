// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/backup/lineage_policy.hpp"
#include "runtime/backup/runner_protocol.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora-fetch/dump_stream.hpp"
#include "tools/agora-fetch/volume_job.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <iostream>
#include <random>
#include <set>

namespace agora {

namespace {

namespace fs = std::filesystem;
using v1::VolumeWork;

/// Their ids must fit into one command line.
constexpr size_t forgotten_limit = 1000;

/// Adds the sizes of a volume's files to `bytes`. Fails at one that is not
/// readable, since restic would store a snapshot without it.
status survey_volume(const fs::path& top, bool is_snapshot, uint64_t& bytes) {
  // In a snapshot, Btrfs shows a nested subvolume as this empty directory.
  constexpr ino_t placeholder = 2;
  std::set<ino_t> linked;
  for (std::vector<fs::path> todo{top / ""}; !todo.empty();) {
    auto path = std::move(todo.back());
    todo.pop_back();
    struct stat info {};
    if ((::lstat(path.c_str(), &info) != 0
         || ((S_ISREG(info.st_mode) || S_ISDIR(info.st_mode))
             && ::access(path.c_str(), R_OK) != 0))
        && errno != ENOENT)
      return fail(errc::io_failed, "cannot read " + path.string() + ": "
                                     + std::generic_category().message(errno));
    if (is_snapshot && info.st_ino == placeholder)
      return fail(errc::io_failed,
                  "a snapshot leaves out the subvolume " + path.string());
    if (S_ISREG(info.st_mode)
        && (info.st_nlink == 1 || linked.insert(info.st_ino).second))
      bytes += static_cast<uint64_t>(info.st_size);
    if (std::error_code vanished; S_ISDIR(info.st_mode))
      todo.insert(todo.end(), fs::directory_iterator{path, vanished}, {});
  }
  return {};
}

struct backup_writer : volume_job {
  /// Whether restic itself has failed to store the data.
  bool is_refused = false;
  /// The ids of the snapshots that killed runs have left, and of stray seals.
  std::vector<std::string> leftovers = {};
  /// While it is open, the agent lets the app of a stopped backup run.
  std::optional<dump_stream> app_release = {};

  status run(tagged_backup own, tagged_backups all) {
    auto parent = join_lineage(own, all);
    std::random_device entropy;
    own.run
      = std::to_string(std::uniform_int_distribution<uint64_t>{}(entropy));
    leftovers = program.stray_seals;
    find_leftovers(own, all);
    if (auto err = work.form() == VolumeWork::COMMAND
                     ? program.measure_dumps(all)
                     : status{})
      return err;
    own.least_bytes = work.accepts_size() ? 0 : least_size(own, all);
    if (auto err = store(own, parent))
      return is_refused && make_room(own, all) ? fail(
               code_of(err),
               text_of(err)
                 + "; the backups beyond `keep` were removed, so try again")
                                               : err;
    all.push_back(own);
    auto err = program.measure_dumps(all);
    if (!err)
      err = remove_expired(with_leftovers(expired_backups(all)));
    return err ? err : check_size(all.back());
  }

  status check_size(const tagged_backup& own) const {
    if (!is_suspect(own))
      return {};
    auto bytes = own.summary.bytes();
    return fail(
      errc::conflict,
      (bytes == 0
         ? "the backup is empty; does the app write to its volume's path?"
         : "the backup has only " + std::to_string(bytes)
             + " bytes, under half of the last good one.")
        + " It is stored, and displaces no good one. If it is right, run "
          "`agora volume backup "
        + work.app() + " --accept`");
  }

  /// A full repository would stay full if only a success applied `keep`.
  /// @returns whether it has removed backups.
  bool make_room(const tagged_backup& own, tagged_backups all) {
    for (auto& one : all)
      if (lineage_key(one) == lineage_key(own))
        one.keep = own.keep;
    // Repacking would need room.
    const restic_call prune{{"prune", "--max-repack-size=0"}};
    if (program.measure_dumps(all) || program.run(prune))
      return false;
    auto ids = with_leftovers(expired_backups(all));
    return !ids.empty() && !forget(std::move(ids)) && !program.run(prune);
  }

  status forget(std::vector<std::string> ids) {
    ids.resize(std::min(ids.size(), forgotten_limit));
    ids.insert(ids.begin(), "forget");
    return program.run({ids});
  }

  status store(tagged_backup& own, const std::string& parent) {
    restic_call call{{"backup", "--host=agora"}, lock_wait()};
    auto& words = call.arguments;
    if (work.form() == VolumeWork::COMMAND) {
      dump_stream dump{files};
      if (auto err = dump.await_output())
        return err;
      words.insert(words.end(), {"--stdin", "--stdin-filename=dump",
                                 "--tag=" + tags_of(own)});
      return judge(own, dump.store(program, call));
    }
    const auto& form = own.summary.form();
    if (auto err = form == runner::paused_form ? dump_stream{files}.await_copy()
                                               : status{})
      return err;
    uint64_t bytes = 0;
    call.input = scratch / "files";
    std::ofstream names{call.input};
    for (const auto& name : own.summary.volumes()) {
      if (auto err = survey_volume(name, form == runner::snapshot_form, bytes))
        return err;
      // Restic would store the link itself.
      if (fs::is_symlink(name))
        for (const auto& entry : fs::directory_iterator{name})
          names << entry.path().native() << '\0';
      else
        names << name << '\0';
    }
    if (!names.flush())
      return fail(errc::io_failed, "cannot write to the sandbox");
    own.summary.set_bytes(bytes);
    // Restic would look for the same paths, but each sandbox has its own.
    words.insert(words.end(), {"--files-from-raw=-", "--tag=" + tags_of(own),
                               "--parent=" + parent});
    return judge(own, program.run(call));
  }

  /// Restic saves a snapshot even if it could not read everything.
  status judge(tagged_backup& own, const status& err) {
    std::cerr << program.output;
    if (work.form() == VolumeWork::STOPPED)
      app_release.emplace(files);
    const auto id = program.saved_snapshot();
    own.summary.set_id(id);
    if (id.empty()) {
      is_refused = has_failed_to_save();
      static_cast<void>(
        program.run({.arguments = {"unlock"}, .timeout = short_lock_wait}));
      return err ? err : fail(errc::io_failed, "restic has saved no snapshot");
    }
    auto flaw
      = err && !has_only_missed_deleted_files(own) ? err : check_stored(id);
    if (!flaw)
      return seal(own);
    // If this fails, a later run removes the snapshot.
    static_cast<void>(forget({id}));
    return fail(errc::io_failed, "the backup is incomplete: " + text_of(flaw));
  }

  bool has_failed_to_save() const {
    return program.said("Save(<") || program.said("no space left");
  }

  /// An app that runs deletes files all the time.
  bool has_only_missed_deleted_files(const tagged_backup& own) const {
    return own.summary.form() == "live"
           && std::ranges::all_of(
             split_words(program.log, "\n"), [](const auto& line) {
               return line.ends_with("no such file or directory")
                      || line.ends_with("does not exist, skipping")
                      || line.starts_with("Warning: at least one source file");
             });
  }

  /// Restic counts on data that it has stored or found earlier. If its lock has
  /// gone stale meanwhile, another run may have pruned that data.
  status check_stored(const std::string& id) {
    // This waits for a pruning that has not seen the snapshot yet.
    if (auto err = program.run({{"snapshots", "--quiet", id}, lock_wait()}))
      return err;
    if (!program.run({{"check", "--no-lock", "--with-cache"}}))
      return {};
    // What is missing may be another snapshot's, or was just being repacked.
    return program.run({.arguments = {"dump", id, "/"},
                        .lock_wait = lock_wait(),
                        .output = "/dev/null"});
  }

  /// The one step that makes the snapshot a backup.
  status seal(const tagged_backup& own) {
    auto note = scratch / "seal";
    std::ofstream{note} << "complete\n";
    auto err
      = program.run({{"backup", "--host=agora", "--stdin",
                      "--stdin-filename=seal", "--tag=" + seal_tags(own)},
                     lock_wait(),
                     note});
    is_refused = err && has_failed_to_save();
    return err;
  }

  std::chrono::seconds lock_wait() const {
    return work.form() == VolumeWork::STOPPED && !app_release ? short_lock_wait
                                                              : long_lock_wait;
  }

  /// The runs of a lineage take turns, so none of them is still at work. An
  /// unsealed snapshot that follows no backup stays: it may be a good one whose
  /// seal a user's `restic forget` has removed.
  void find_leftovers(const tagged_backup& own, const tagged_backups& all) {
    auto key = lineage_key(own);
    auto sealed = std::ranges::find_if(all, [&](const tagged_backup& backup) {
      return !backup.seal.empty() && lineage_key(backup) == key;
    });
    if (sealed == all.end())
      return;
    for (const auto& snapshot : program.unsealed)
      if (lineage_key(snapshot) == key
          && snapshot.summary.seconds() >= sealed->summary.seconds())
        leftovers.push_back(snapshot.summary.id());
  }

  std::vector<std::string> with_leftovers(std::vector<std::string> ids) const {
    ids.insert(ids.end(), leftovers.begin(), leftovers.end());
    return ids;
  }

  /// This needs the repository to itself. So the last of several backups does
  /// it for all apps, and no other waits.
  status remove_expired(std::vector<std::string> ids) {
    if (ids.empty())
      return {};
    // Pruning comes first because it fails if data is missing. An old backup
    // may then be the last good one.
    auto err = program.run({{"prune"}});
    if (!err)
      err = forget(std::move(ids));
    return !err || program.is_locked()
             ? status{}
             : fail(errc::io_failed,
                    "cannot remove old backups: " + text_of(err));
  }
};

} // namespace

status write_backup(const volume_job& job, tagged_backup own,
                    tagged_backups all) {
  return backup_writer{job}.run(std::move(own), std::move(all));
}

} // namespace agora
