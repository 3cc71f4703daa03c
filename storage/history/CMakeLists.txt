# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(storage/history
  SOURCES archive.cpp archive_clock.cpp archive_copy.cpp archive_retention.cpp
          archive_salvage.cpp catalog.cpp entry_clock.cpp event_builder.cpp
          event_search.cpp history_directory.cpp loss_table.cpp queries.cpp
          query_coverage.cpp queue_shares.cpp recorder.cpp segment_codec.cpp
          segment_replay.cpp spare_catalog.cpp use_store.cpp
  DEPENDS agora::history_proto agora::runtime_contract agora::runtime_security
          agora::storage_cluster agora::storage_store)
