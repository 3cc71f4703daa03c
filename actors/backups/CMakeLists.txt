# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# A master's backups of its own state: on its disk, and in the repository.
agora_library(actors/backups ACTORS
  SOURCES backup_actor.cpp backup_uploads.cpp schedule_machine.cpp
          scheduled_backups.cpp state_copy.cpp upload_machine.cpp
  DEPENDS agora::actors_master agora::doctor_proto agora::runtime_workers
          agora::storage_backup)
target_compile_options(agora_actors_backups PRIVATE ${AGORA_COLD_CODE})
