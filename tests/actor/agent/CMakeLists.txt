# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_agent_actor_test
  SOURCES agent_leaders_test.cpp agent_recovery_test.cpp agent_tasks_test.cpp
          containerizer_test.cpp custom_executor_recovery_test.cpp
          custom_executor_test.cpp
          executor_driver_test.cpp gone_agent_test.cpp launch_ids_test.cpp
          log_shipper_test.cpp rsync_host_test.cpp
  DEPENDS agora::actors_agent agora::actors_agent_transfer)

agora_test(actors_agent_network_actor_test
  SOURCES network_actor_test.cpp rule_actor_test.cpp
  DEPENDS agora::actors_agent_network_driver)
