# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/validation
  SOURCES agent_needs.cpp network_options.cpp policy_rules.cpp
          call_validator.cpp container_options.cpp docker_parameters.cpp
          framework_roles.cpp mesos_rules.cpp required_fields.cpp
          sandbox_file_rules.cpp signal_names.cpp task_states.cpp
          claimed_networks.cpp plain_messages.cpp volume_work.cpp
          project_reach.cpp
  DEPENDS agora::proto agora::runtime_base agora::runtime_contract
          agora::runtime_resources)
