# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(storage/journal
  SOURCES crc32c.cpp durable_directory.cpp errno_failure.cpp journal_files.cpp
          journal_records.cpp
  DEPENDS agora::runtime_base ISAL::isal)
