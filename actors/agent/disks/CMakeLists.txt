# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/agent/disks
  SOURCES disk_planner.cpp retained_scan.cpp
  DEPENDS agora::actors_agent_sandbox agora::actors_container)

# Apart, so that frameworks' tests need not link the file systems' libraries.
agora_library(actors/agent/disk_meter
  SOURCES deleted_files.cpp linux_disk_meter.cpp place_owners.cpp
          unkept_data.cpp watched_directories.cpp
  DEPENDS agora::actors_agent_disks agora::runtime_isolation)
target_compile_options(agora_actors_agent_disk_meter PRIVATE ${AGORA_COLD_CODE})
