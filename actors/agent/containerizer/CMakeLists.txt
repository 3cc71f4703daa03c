# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/agent/containerizer ACTORS
  SOURCES closed_volumes.cpp container_files.cpp container_phases.cpp
          container_requests.cpp containerizer_actor.cpp descriptor_limits.cpp
          descriptor_shares.cpp disk_cleanup.cpp disk_jobs.cpp disk_limits.cpp
          volume_sizes.cpp container_entries.cpp successor_pulls.cpp
          shared_look_ups.cpp paused_copies.cpp
          exclusive_ports.cpp hidden_disks.cpp host_cleanup.cpp
          launch_progress.cpp port_scan.cpp process/process_limits.cpp
          process/process_spec.cpp process/tenant_program.cpp
          process_changes.cpp sandbox_preparation.cpp volume_locks.cpp
          app_commands.cpp csi_volumes.cpp backup_tasks.cpp usage/lending.cpp
          usage/lending_policy.cpp usage/use_meter.cpp usage/use_reports.cpp
  DEPENDS agora::history_proto agora::runtime_isolation
          agora::runtime_backup agora::actors_agent_csi agora::actors_agent_disks)
