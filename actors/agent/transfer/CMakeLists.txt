# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/agent/transfer ACTORS
  SOURCES copy_pass.cpp disk_survey.cpp rsync_host.cpp survey_machine.cpp
          transfer_worker.cpp tree_listing.cpp volume_switch.cpp
  DEPENDS agora::actors_agent_sandbox agora::runtime_isolation
          agora::runtime_messaging agora::runtime_workers agora::volume_proto)
target_compile_options(agora_actors_agent_transfer PRIVATE ${AGORA_COLD_CODE})
