# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(storage/store
  SOURCES batch_codec.cpp data_directory.cpp group_writer.cpp
          recovery/database_seal.cpp rocksdb_environment.cpp
          recovery/sequence_numbers.cpp memory_store.cpp overlaid_reader.cpp
          rocksdb_log.cpp rocksdb_options.cpp rocksdb_read_only.cpp
          rocksdb_reader.cpp rocksdb_store.cpp shared_store.cpp store_keys.cpp
          store_limits.cpp stored_journal.cpp recovery/torn_write.cpp
          recovery/wal_verifier.cpp write_batch.cpp write_order.cpp
          bulk_store.cpp
  DEPENDS agora::runtime_base agora::storage_journal)
# The program that links the store chooses: see tools/agora.
set(is_static $<BOOL:$<TARGET_PROPERTY:AGORA_STATIC_ROCKSDB>>)
target_link_libraries(agora_storage_store PUBLIC
  $<IF:${is_static},RocksDB::rocksdb,RocksDB::rocksdb-shared>)
