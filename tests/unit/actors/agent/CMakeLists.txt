# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_agent_test
  SOURCES agent_decisions_test.cpp agent_machine_test.cpp check_machine_test.cpp
          confinement_test.cpp networks_test.cpp
          container_test.cpp port_table_test.cpp
          sandbox_test.cpp status_stream_test.cpp checkpoint_journal_test.cpp
          caches_test.cpp agent_history_test.cpp disks_test.cpp
          kept_files_test.cpp
  DEPENDS agora::actors_agent agora::actors_agent_isolation
          agora::actors_scheduler)

agora_test(actors_agent_devices_test
  SOURCES cdi_test.cpp gpu_assignment_test.cpp descriptor_shares_test.cpp
          disk_planner_test.cpp disk_usage_test.cpp stored_executor_test.cpp
  DEPENDS agora::actors_agent_decisions agora::actors_agent_isolation
          agora::runtime_devices)
target_compile_definitions(actors_agent_devices_test PRIVATE
  AGORA_AGENT_FIXTURES="${PROJECT_SOURCE_DIR}/tests/compatibility/agent/")

agora_test(actors_agent_use_test
  SOURCES use_meter_test.cpp
  DEPENDS agora::actors_agent)

agora_test(actors_agent_network_test
  SOURCES address_leases_test.cpp firewall_test.cpp neighbour_table_test.cpp
          network_machine_test.cpp network_rules_test.cpp ping_planner_test.cpp
  DEPENDS agora::actors_agent_network_driver)
target_compile_definitions(actors_agent_network_test PRIVATE
  AGORA_NETWORK_FIXTURES="${PROJECT_SOURCE_DIR}/tests/compatibility/networks/")

agora_test(actors_agent_csi_test
  SOURCES csi_node_test.cpp
  DEPENDS agora::actors_agent_csi)
target_compile_definitions(actors_agent_csi_test PRIVATE
  AGORA_AGENT_FIXTURES="${PROJECT_SOURCE_DIR}/tests/compatibility/agent/")

agora_test(actors_agent_lending_test
  SOURCES lending_policy_test.cpp
  DEPENDS agora::actors_agent)
