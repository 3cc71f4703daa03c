# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# A master's scheduled backups: when they are due, and their files.
agora_library(storage/backup
  SOURCES backup_directory.cpp backup_draft.cpp backup_schedule.cpp
          raise_gate.cpp
  DEPENDS agora::runtime_calendar agora::storage_inspection)
target_compile_options(agora_storage_backup PRIVATE ${AGORA_COLD_CODE})
