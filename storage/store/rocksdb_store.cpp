// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/store/rocksdb_store.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/logfmt.hpp"
#include "storage/journal/crc32c.hpp"
#include "storage/store/data_directory.hpp"
#include "storage/store/recovery/database_seal.hpp"
#include "storage/store/group_writer.hpp"
#include "storage/store/rocksdb_options.hpp"
#include "storage/store/rocksdb_reader.hpp"
#include "storage/store/store_keys.hpp"
#include "storage/store/store_limits.hpp"
#include "storage/store/stored_journal.hpp"
#include "storage/store/recovery/wal_verifier.hpp"
#include "storage/store/write_order.hpp"

#include <rocksdb/db.h>
#include <rocksdb/perf_level.h>

#include <atomic>
#include <filesystem>
#include <span>
#include <utility>
#include <vector>

namespace agora {

namespace {

/// The members of a log write the same. If their buffers were full at the same
/// moment, too, they would all write tables then, and none would be left to
/// commit at its usual speed: so each store has a size of its own, up to a
/// quarter more than it was told.
size_t own_buffer_bytes(size_t told, const store_identity& whose) {
  constexpr size_t sizes = 64;
  return told + told / 4 * (crc32c({whose.uid}) % sizes) / sizes;
}

rocksdb::WriteOptions unlogged() {
  rocksdb::WriteOptions how;
  how.disableWAL = true;
  return how;
}

/// Writes each group as one synced batch through RocksDB's write-ahead log.
class rocksdb_store final : public store, private group_writer::target {
public:
  rocksdb_store(data_directory directory, rocksdb_settings settings)
    : directory_(std::move(directory)),
      settings_(std::move(settings)),
      writer_(*this, directory_.path(),
              {settings_.limits, settings_.group_bytes}) {
    // nop
  }

  rocksdb_store(const rocksdb_store&) = delete;
  rocksdb_store& operator=(const rocksdb_store&) = delete;

  ~rocksdb_store() override {
    writer_.close();
    auto is_sound = std::exchange(reader_, nullptr) != nullptr && !has_failed_;
    // RocksDB's threads may report until it is closed.
    auto bad = is_sound ? written(db_->Close()) : status{};
    db_.reset();
    // After a failure, the files may show bytes that are not on the disk.
    if (is_sound && !has_failed_)
      bad = seal();
    if (bad)
      logfmt::warn("store not closed cleanly reason=\"{}\"", text_of(bad));
  }

  status open() {
    auto journal = look_at_journal(directory_);
    if (!journal)
      return journal.error();
    verified_logs logs;
    if (!directory_.is_new()) {
      auto verified = verify_logs(directory_.database_path());
      if (!verified)
        return std::move(verified.error());
      logs = std::move(*verified);
      if (auto bad = check_seal(directory_.database_path(), directory_.seal()))
        return bad;
    }
    // Opening writes the logs' content into tables.
    if (auto bad = directory_.check_room(settings_.room_bytes + logs.bytes
                                         + journal->bytes()))
      return bad;
    if (auto bad = directory_.is_new() ? status{} : logs.repair())
      return bad;
    if (auto bad = open_database())
      return bad;
    if (auto bad = replay(*journal))
      return bad;
    if (directory_.is_outdated() || has_several_logs())
      if (auto bad = flush())
        return bad;
    if (auto bad = seal())
      return bad;
    // At every start, because a migration may have been interrupted here.
    std::error_code error;
    std::filesystem::remove_all(directory_.journal_path(), error);
    if (error)
      logfmt::warn("migrated journal not removed reason=\"{}\"",
                   error.message());
    reader_ = std::make_unique<rocksdb_reader>(*db_, path(), nullptr);
    return {};
  }

  void listen(listener who) override {
    writer_.listen(std::move(who));
  }

  status submit(write_batch&& batch, ticket t) override {
    return writer_.submit(std::move(batch), t);
  }

  status write_now(write_batch batch) override {
    return writer_.write_now(std::move(batch));
  }

  result<std::optional<std::string>> get(std::string_view key) const override {
    return reader_->get(key);
  }

  status scan(std::string_view prefix, std::string_view from,
              const store_visitor& visitor) const override {
    return reader_->scan(prefix, from, visitor);
  }

  result<std::unique_ptr<store_reader>> view() const override {
    return std::unique_ptr<store_reader>{
      new rocksdb_reader{*db_, path(), db_->GetSnapshot()}};
  }

  const store_identity& identity() const override {
    return directory_.identity();
  }

  const std::string& path() const override {
    return directory_.path();
  }

  const store_limits& limits() const override {
    return settings_.limits;
  }

private:
  status seal() {
    auto made = make_seal(directory_.database_path());
    return made ? directory_.mark_ready(std::move(*made)) : made.error();
  }

  status open_database() {
    auto options = rocksdb_options(settings_);
    options.write_buffer_size
      = own_buffer_bytes(settings_.write_buffer_bytes, identity());
    // Whoever opens a store reads it first, and is waited for meanwhile.
    options.disable_auto_compactions = true;
    options.create_if_missing = directory_.is_new();
    auto heard
      = std::make_shared<rocksdb_listener>([this](const rocksdb::Status& what) {
          writer_.fail_soon(written(what));
        });
    options.listeners.push_back(std::move(heard));
    rocksdb::DB* opened = nullptr;
    auto done = rocksdb::DB::Open(options, directory_.database_path(), &opened);
    db_.reset(opened);
    return done.ok() ? status{} : rocksdb_open_failure(done, path());
  }

  /// RocksDB keeps empty logs until its next flush. They would hide the loss of
  /// the current one from verify_logs.
  bool has_several_logs() const {
    auto logs = list_logs(directory_.database_path());
    return !logs || logs->size() > 1;
  }

  /// Makes unlogged writes durable, and deletes all logs but the current one.
  status flush() {
    // Without a write, RocksDB skips the flush. Nobody uses this key.
    auto done = db_->Delete(unlogged(), {"\0flush", 6});
    if (done.ok())
      done = db_->Flush({});
    // Enabling deletions scans for obsolete files, and deletes them at once.
    if (done.ok())
      done = db_->DisableFileDeletions();
    return written(done.ok() ? db_->EnableFileDeletions() : done);
  }

  /// Migrates format 2, with a flush afterwards. The database's journal
  /// position advances with each record, so an interrupted replay can continue.
  status replay(const journal_files& journal) {
    if (journal.files().empty())
      return {};
    auto mark = last_in_database(*db_, journal, directory_);
    if (!mark)
      return mark.error();
    if (auto bad = journal.make_durable())
      return bad;
    return visit_batches(
      journal, *mark, [&](write_batch&& batch, uint64_t record) {
        std::string position;
        store_keys::append_number(position, record);
        batch.put(std::string{journal_mark_key}, std::move(position));
        return write({&batch, 1}, unlogged());
      });
  }

  status write(std::vector<write_batch> group) override {
    rocksdb::WriteOptions synced;
    synced.sync = true;
    return write(group, synced);
  }

  status write(std::span<const write_batch> group,
               const rocksdb::WriteOptions& how) {
    std::vector<const write_operation*> operations;
    for (auto& batch : group)
      for (auto& operation : batch.operations())
        operations.push_back(&operation);
    // A batch that was kept for the next group would hold on to the memory of
    // the largest one.
    size_t bytes = 0;
    for (auto& batch : group)
      bytes += batch.bytes();
    rocksdb::WriteBatch all{bytes};
    for (auto* operation : write_order(std::move(operations)))
      add_to(all, *operation);
    // An empty batch asks only whether those before it are there.
    return all.Count() == 0 ? status{} : written(db_->Write(how, &all));
  }

  status begin() override {
    // What RocksDB counts for its experts costs it as much as to compare keys.
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
    // Who writes has read what it wanted to begin with.
    return written(db_->EnableAutoCompaction({db_->DefaultColumnFamily()}));
  }

  status written(const rocksdb::Status& done) {
    if (done.ok())
      return {};
    has_failed_ = true;
    return rocksdb_failure(done, "write", path());
  }

  data_directory directory_;
  const rocksdb_settings settings_;
  std::atomic<bool> has_failed_ = false;
  std::unique_ptr<rocksdb::DB> db_;
  std::unique_ptr<store_reader> reader_;
  group_writer writer_;
};

} // namespace

result<std::unique_ptr<store>> open_rocksdb_store(std::string path,
                                                  rocksdb_settings settings) {
  auto directory = data_directory::claim(std::move(path), settings.kind);
  if (!directory)
    return directory.error();
  auto opened = std::make_unique<rocksdb_store>(std::move(*directory),
                                                std::move(settings));
  if (auto bad = opened->open())
    return bad;
  return std::unique_ptr<store>{std::move(opened)};
}

} // namespace agora
