# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/agent/isolation ACTORS
  SOURCES confinement.cpp container_groups.cpp host_probe.cpp host_view.cpp
          image_conventions.cpp image_data.cpp image_trees.cpp
          kept_files.cpp isolation_planner.cpp isolation_settings.cpp
          container_images.cpp
          linux_host.cpp name_files.cpp device_planner.cpp
          container_privileges.cpp container_setup.cpp backup_files.cpp
          builder_files.cpp external_mounts.cpp withdrawn_uploads.cpp
          copy/file_mirror.cpp copy/paused_copy.cpp copy/volume_mirror.cpp
  DEPENDS agora::actors_agent_disk_meter agora::actors_agent_network_driver
          agora::runtime_images)
target_compile_options(agora_actors_agent_isolation PRIVATE ${AGORA_COLD_CODE})
