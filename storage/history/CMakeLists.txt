# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(storage/history
  SOURCES archive.cpp archive_copy.cpp archive_retention.cpp catalog.cpp
          event_builder.cpp event_search.cpp history_directory.cpp queries.cpp
          recorder.cpp segment_codec.cpp segment_replay.cpp
  DEPENDS agora::history_proto agora::runtime_security
          agora::storage_cluster agora::storage_store)
