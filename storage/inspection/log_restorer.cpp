// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/inspection/log_restorer.hpp"

#include "runtime/base/generation.hpp"
#include "storage/cluster/cluster_state.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "storage/cluster/format/state_keys.hpp"
#include "storage/cluster/format/stored_state.hpp"
#include "storage/inspection/stored_log.hpp"
#include "storage/journal/durable_directory.hpp"
#include "storage/journal/errno_failure.hpp"
#include "storage/log/backup_file.hpp"
#include "storage/log/log_storage.hpp"
#include "storage/log/replicated_log.hpp"
#include "storage/store/data_directory.hpp"
#include "storage/store/rocksdb_store.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// One batch of records; it is exceeded by one record at most.
constexpr size_t batch_bytes = size_t{4} << 20;

/// Reads the whole file, and the state in it: what is wrong with either is
/// found before anything is written.
class checked_backup {
public:
  status scan(const std::string& file, const cluster_state::record_visitor& visitor) {
    auto keep_header = [this](auto& found) {
      header_ = found;
      return status{};
    };
    auto counts = read_backup_file(file, {keep_header, visitor});
    if (!counts)
      return std::move(counts.error());
    counts_ = *counts;
    return {};
  }

  /// @param who Must have the backup's key; null if no key is needed.
  status read(const std::string& file, const restored_master* who) {
    auto records = [&](const cluster_state::record_visitor& visitor) {
      return scan(file, visitor);
    };
    auto state = cluster_state::load(records);
    if (!state)
      return at_file(file, state.error());
    auto faults = state->check_invariants();
    if (!faults.empty())
      return fail(errc::store_corrupt,
                  file + ": its records contradict each other: "
                    + faults.front() + "; use another backup");
    if (state->cluster_id() != header_.cluster_id)
      return fail(errc::store_corrupt,
                  file + ": its head is that of cluster " + header_.cluster_id
                    + ", its records are of cluster " + state->cluster_id()
                    + "; use another backup");
    if (const auto* key = state->access().find(access_keys::key);
        who != nullptr && key != nullptr && key->key() != who->key_fingerprint
        && !who->retired_keys.contains(key->key()))
      return fail(errc::invalid_config,
                  file
                    + (who->key_fingerprint.empty() ? " is of a secure cluster"
                                                   : " has another key")
                    + ": name a copy of a master's "
                      "WORK_DIR/security/cluster.key with --key-file");
    auto known = state->current_epoch();
    header_.newest = std::max(header_.newest, known);
    agents_ = state->agent_count();
    frameworks_ = state->framework_count();
    tasks_ = state->counts().total();
    return {};
  }

  restored_directory summary() const {
    restored_directory all;
    all.from = header_;
    all.counts = counts_;
    all.agents = agents_;
    all.frameworks = frameworks_;
    all.tasks = tasks_;
    return all;
  }

private:
  static status at_file(const std::string& file, const status& what) {
    auto text = text_of(what);
    return text.find(file) == std::string::npos
             ? fail(code_of(what), file + ": " + text)
             : what;
  }

  backup_header header_;
  backup_counts counts_;
  size_t agents_ = 0;
  size_t frameworks_ = 0;
  size_t tasks_ = 0;
};

status not_empty(const std::string& directory) {
  return fail(errc::already_exists,
              directory
                + " is not empty: nothing is restored over it; choose a new "
                  "directory, or move what is there away");
}

/// Whether a file system begins there.
bool is_mounted(const std::string& directory) {
  struct statx found {};
  return ::statx(AT_FDCWD, directory.c_str(), 0, STATX_BASIC_STATS, &found) == 0
         && (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

status cannot_be_replaced(const std::string& directory) {
  return fail(errc::already_exists,
              directory
                + " is the root of a mounted disk, which cannot be replaced: "
                  "name a directory in it that does not exist yet, such as "
                + (fs::path{directory} / "data").string());
}

/// @returns errc::already_exists unless `directory` is missing, or empty and no
///          root of a file system.
status check_place(const std::string& directory) {
  std::error_code error;
  auto kind = fs::symlink_status(directory, error).type();
  if (kind == fs::file_type::not_found)
    return {};
  if (kind != fs::file_type::directory)
    return fail(errc::already_exists, directory + " is no directory");
  if (is_mounted(directory))
    return cannot_be_replaced(directory);
  auto empty = fs::is_empty(directory, error);
  if (error)
    return errno_failure(error.value(), "list", directory);
  return empty ? status{} : not_empty(directory);
}

std::string parent_of(const std::string& path) {
  auto parent = fs::path{path}.parent_path().string();
  return parent.empty() ? "." : parent;
}

/// Makes `folder`, and before it its parents, unless they are there.
status make_folder(const std::string& folder) {
  std::error_code error;
  if (fs::exists(folder, error))
    return {};
  if (auto bad = make_folder(parent_of(folder)))
    return bad;
  if (::mkdir(folder.c_str(), 0755) != 0 && errno != EEXIST)
    return errno_failure(errno, "create", folder);
  return sync_directory(parent_of(folder));
}

/// The directory that becomes the restored one; removed with this object unless
/// it has.
class draft_directory {
public:
  explicit draft_directory(const std::string& directory)
    : directory_(directory), draft_(directory + ".restoring") {
    // nop
  }

  draft_directory(const draft_directory&) = delete;
  draft_directory& operator=(const draft_directory&) = delete;

  ~draft_directory() {
    std::error_code ignored;
    if (mine_)
      fs::remove_all(draft_, ignored);
  }

  /// Makes room for it: its parents, and what a crash has left behind.
  status clear() {
    if (auto bad = make_folder(parent_of(draft_)))
      return bad;
    std::error_code error;
    if (fs::exists(draft_, error)) {
      auto left = data_directory::claim(draft_, "master");
      if (!left)
        return std::move(left.error());
      fs::remove_all(draft_, error);
    }
    if (error)
      return errno_failure(error.value(), "remove", draft_);
    mine_ = true;
    return {};
  }

  const std::string& path() const {
    return draft_;
  }

  /// Gives it its name.
  status finish() {
    if (::rename(draft_.c_str(), directory_.c_str()) != 0)
      return errno == ENOTEMPTY || errno == EEXIST
               ? not_empty(directory_)
               : errno_failure(errno, "write", directory_);
    mine_ = false;
    return sync_directory(parent_of(directory_));
  }

private:
  std::string directory_;
  std::string draft_;
  bool mine_ = false;
};

/// Ids are numbered. What was numbered since the backup is not known, but
/// nobody has let a thousand a second in for all these years: milliseconds are
/// free.
uint64_t free_number(uint64_t next, wall_time now) {
  auto passed = std::chrono::duration_cast<std::chrono::milliseconds>(
    now.time_since_epoch());
  return std::max(next,
                  static_cast<uint64_t>(std::max<int64_t>(passed.count(), 0)));
}

/// The record of the cluster as it goes on: with the epoch that a leader has to
/// exceed, and ids that nobody has.
result<std::string> as_restored(std::string_view value, uint64_t generation,
                                wall_time now) {
  cluster::ClusterRecord record;
  if (!record.ParseFromArray(value.data(), static_cast<int>(value.size())))
    return fail(errc::store_corrupt, "the record of the cluster is damaged");
  record.mutable_epoch()->set_generation(generation);
  record.set_confirmed_generation(1);
  record.set_next_agent(free_number(record.next_agent(), now));
  record.set_next_framework(free_number(record.next_framework(), now));
  return stable_bytes(record);
}

/// Writes the records of the backup, and at last what makes a log of them.
class log_writer {
public:
  log_writer(std::shared_ptr<store> where, uint64_t generation, wall_time now)
    : where_(std::move(where)),
      storage_(where_, cluster_log_name),
      generation_(generation),
      now_(now) {
    // nop
  }

  status add(std::string_view key, std::string_view value) {
    // Which scheduler is the newest is not known: it may have come after the
    // backup, and be the one that comes back.
    if (key.starts_with(state_keys::state_clients))
      return {};
    std::string stored{value};
    if (key == state_keys::cluster) {
      auto raised = as_restored(value, generation_, now_);
      if (!raised)
        return std::move(raised.error());
      stored = std::move(*raised);
    }
    batch_.put(std::string{key}, std::move(stored));
    return batch_.bytes() >= batch_bytes ? flush() : status{};
  }

  /// @param members The new member alone.
  status finish(const backup_header& from, const configuration& members) {
    if (auto bad = flush())
      return bad;
    write_batch meta;
    storage_.put_cluster(meta, from.cluster_id);
    // Nobody else has ever had that uid.
    storage_.put_branch(meta, members.members().front().uid.value);
    storage_.put_vote(meta, {from.last.term, {}});
    storage_.put_base(meta, {from.last, members});
    storage_.put_applied(meta, from.last.index);
    return where_->write_now(std::move(meta));
  }

private:
  status flush() {
    if (batch_.empty())
      return {};
    auto records = std::exchange(batch_, {});
    storage_.place_in_state(records);
    return where_->write_now(std::move(records));
  }

  std::shared_ptr<store> where_;
  log_storage storage_;
  uint64_t generation_;
  wall_time now_;
  write_batch batch_;
};

/// @returns the new member's uid.
result<member_uid> write_directory(const std::string& file,
                                   const std::string& draft,
                                   const restored_directory& what,
                                   const restored_master& who) {
  auto opened = open_rocksdb_store(draft);
  if (!opened)
    return std::move(opened.error());
  std::shared_ptr<store> disk{std::move(*opened)};
  auto uid = member_of(disk->identity());
  auto members = configuration::make({{uid, who.number, who.address, false}});
  if (!members)
    return std::move(members.error());
  log_writer writer{disk, what.generation, who.now};
  // The file was read before; it may have changed all the same.
  backup_header header;
  auto counts = read_backup_file(file, {[&](auto& found) {
                                          header = found;
                                          return status{};
                                        },
                                        [&](auto key, auto value) {
                                          std::string own{value};
                                          return !who.edit || who.edit(key, own)
                                                   ? writer.add(key, own)
                                                   : status{};
                                        }});
  if (!counts)
    return std::move(counts.error());
  if (*counts != what.counts || header.last != what.from.last
      || header.cluster_id != what.from.cluster_id)
    return fail(errc::conflict,
                file + " was changed while it was read; try again");
  if (auto bad = writer.finish(header, *members))
    return bad;
  return uid;
}

/// Reads again what was written.
status check_directory(const std::string& draft,
                       const restored_directory& what) {
  auto log = stored_log::open(draft);
  if (!log)
    return std::move(log.error());
  auto state = log->state();
  if (!state)
    return std::move(state.error());
  auto is_there = log->applied_index() == what.from.last.index
                  && state->cluster_id() == what.from.cluster_id
                  && state->current_epoch().generation == what.generation
                  && state->counts().total() == what.tasks;
  return is_there ? status{}
                  : fail(errc::io_failed,
                         draft + ": what was written is not what is read");
}

} // namespace

result<backup_header> verify_backup(const std::string& file, backup_depth depth) {
  checked_backup backup;
  auto skip = [](auto, auto) {
    return status{};
  };
  if (auto bad = depth == backup_depth::state ? backup.read(file, nullptr) : backup.scan(file, skip))
    return bad;
  return backup.summary().from;
}

result<restored_directory> restore_log(const std::string& file,
                                       const std::string& directory,
                                       const restored_master& who) {
  auto place = directory;
  while (place.size() > 1 && place.back() == '/')
    place.pop_back();
  if (auto bad = check_place(place))
    return bad;
  checked_backup backup;
  if (auto bad = backup.read(file, &who))
    return bad;
  auto outcome = backup.summary();
  auto newest = outcome.from.newest.generation;
  outcome.generation
    = who.generation.value_or(generation_after(newest, who.now));
  if (outcome.generation <= newest)
    return fail(errc::conflict,
                file + ": its cluster had generation " + std::to_string(newest)
                  + ": a generation that begins now must be above it");
  draft_directory draft{place};
  if (auto bad = draft.clear())
    return bad;
  auto uid = write_directory(file, draft.path(), outcome, who);
  if (!uid)
    return std::move(uid.error());
  outcome.uid = *uid;
  if (auto bad = check_directory(draft.path(), outcome))
    return bad;
  if (auto bad = draft.finish())
    return bad;
  return outcome;
}

} // namespace agora
