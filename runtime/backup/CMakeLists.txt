# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/backup
  SOURCES cluster_snapshots.cpp repository_codec.cpp snapshot_codec.cpp
          lineage_policy.cpp restore_choice.cpp
  DEPENDS agora::runtime_calendar agora::runtime_json agora::volume_proto)
target_compile_options(agora_runtime_backup PRIVATE ${AGORA_COLD_CODE})
