// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-fetch/volume_runner.hpp"

#include "runtime/backup/lineage_policy.hpp"
#include "runtime/backup/repository_codec.hpp"
#include "runtime/backup/restore_choice.hpp"
#include "runtime/backup/runner_protocol.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/validation/volume_work.hpp"
#include "tools/agora-fetch/volume_job.hpp"

#include <algorithm>
#include <csignal>
#include <iostream>

namespace agora {

namespace {

namespace fs = std::filesystem;
using v1::VolumeWork;

/// The backup that the work would make of the volumes as they are.
tagged_backup present_backup(const volume_job& job) {
  auto own = backup_of(job.work);
  std::error_code none;
  if (auto form = fs::read_symlink(job.files / runner::form, none); !none)
    own.summary.set_form(form);
  own.summary.set_host(fs::read_symlink(job.files / runner::host, none));
  for (const auto& link :
       fs::directory_iterator{job.files / runner::identities, none})
    (*own.summary.mutable_data_ids())[link.path().filename().string()]
      = fs::read_symlink(link);
  return own;
}

/// Finds the backups that an app has made under an earlier id.
/// @param names Ids of backups, lineages or identities of data.
bool is_named_in(const std::string& names, const volume::Backup& backup) {

  return std::ranges::any_of(split_words(names), [&](const std::string& name) {
    return name == backup.id() || is_of_lineage(backup, name)
           || std::ranges::any_of(backup.data_ids(), [&](const auto& entry) {
                return backup_jobs::find_identity(name, entry.second)
                       != std::string::npos;
              });
  });
}

status run_volume_job(const volume_job& job) {
  const auto& work = job.work;
  auto own = present_backup(job);
  auto stores = work.type() == VolumeWork::BACKUP;
  auto all = job.program.open(
    stores ? own.tenant + own.app + ":" + work.instance() : "");
  if (!all)
    return all.error();
  if (stores)
    return write_backup(job, std::move(own), std::move(*all));
  std::erase_if(*all, [&](const tagged_backup& one) {
    return one.tenant != own.tenant
           || (one.app != own.app && !is_named_in(work.backup(), one.summary));
  });
  if (work.type() == VolumeWork::LIST) {
    // One damaged dump must not hide the others.
    static_cast<void>(job.program.measure_dumps(*all));
    volume::BackupList list;
    for (const auto& one : *all)
      if (auto& item = *list.add_backups() = one.summary;
          item.has_bytes() && is_suspect(one))
        item.set_is_suspect(true);
    std::cout << to_json(list) << '\n';
    return {};
  }
  auto id = work.has_backup() ? work.backup() : join_lineage(own, *all);
  for (const auto& one : *all)
    if (one.summary.id() == id)
      return read_backup(job, one.summary);
  return fail(
    errc::not_found,
    work.app() + " has no backup "
      + (id.empty() ? "of its present data yet; `agora volume backup` makes one"
                    : id));
}

status do_volume_work() {
  // Restic sends it to the pid in a stale lock, which may be ours by now.
  std::signal(SIGHUP, SIG_IGN);
  VolumeWork work;
  auto repository = decode_repository(own_variable(repository_variable));
  auto err = repository ? from_json(own_variable(runner::work_variable), work)
                        : repository.error();
  if (err)
    return err;
  try {
    auto files = fs::absolute(runner::directory);
    auto scratch = fs::absolute("scratch");
    fs::create_directory(scratch);
    fs::current_path(files / runner::volumes);
    restic program{*repository, scratch};
    err = run_volume_job({work, program, files, scratch});
    fs::remove_all(scratch);
  } catch (const fs::filesystem_error& error) {
    err = fail(errc::io_failed, error.what());
  }
  return err;
}

} // namespace

int run_volume_work() {
  auto err = do_volume_work();
  if (!err)
    return 0;
  // The agent reports the last line, and a command may have left one open.
  std::cerr << '\n' << printable(text_of(err)) << '\n';
  return code_of(err) == errc::conflict ? backup_jobs::suspect_status : 1;
}

} // namespace agora
