# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/agent/sandbox ACTORS
  SOURCES clock_jumps.cpp command_files.cpp config_files.cpp
          posix_sandbox_files.cpp retained_volumes.cpp
          rotated_logs.cpp sandbox_collection.cpp
          sandbox_gc_policy.cpp sandbox_keeper_actor.cpp sandbox_layout.cpp
          sandbox_listing.cpp thread_rights.cpp tree_removal.cpp
          data_marks.cpp volume_disks.cpp volume_files.cpp
          disk_access.cpp disk_monitor.cpp
          file_changes.cpp mount_table.cpp
  DEPENDS agora::actors_session agora::runtime_process agora::runtime_resources
          agora::runtime_logs agora::runtime_workers spdlog::spdlog)
