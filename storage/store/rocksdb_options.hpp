// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "storage/store/rocksdb_store.hpp"

#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/write_batch.h>
#include <rocksdb/status.h>

#include <functional>
#include <string>

namespace agora {

/// How we open a RocksDB: never going on after damage or a failed write, with
/// the memory, threads and files of `settings`.
rocksdb::Options rocksdb_options(const rocksdb_settings& settings);

void add_to(rocksdb::WriteBatch& group, const write_operation& operation);

/// What RocksDB said when it could not `what` (read, write) the store at
/// `path`, in our words.
status rocksdb_failure(const rocksdb::Status& said, const char* what,
                       const std::string& path);

/// Likewise, for opening: there a missing part is damage.
status rocksdb_open_failure(const rocksdb::Status& said,
                            const std::string& path);

/// Hears what RocksDB's own threads do.
class rocksdb_listener final : public rocksdb::EventListener {
public:
  using failure_handler = std::function<void(const rocksdb::Status&)>;

  /// @param failed Told why nothing can be written any more.
  explicit rocksdb_listener(failure_handler failed);

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason,
                         rocksdb::Status* what) override;

  /// A full disk ends the store, and nothing waits for room: RocksDB 7.8, which
  /// would, may wait for ever when it is closed meanwhile.
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason reason,
                            rocksdb::Status what, bool* recover) override;

private:
  failure_handler failed_;
};

} // namespace agora
