# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(tools_agorad_test
  SOURCES local_cluster_test.cpp resources_flag_test.cpp restart_policy_test.cpp
          acme_steps_test.cpp
          cluster_hosts_test.cpp machine_plan_test.cpp zookeeper_test.cpp
          address_change_test.cpp master_checker_test.cpp
  DEPENDS agora::runtime_zookeeper agora::tools_agorad_supervisor)
target_compile_definitions(tools_agorad_test PRIVATE
  AGORA_LOCAL_DIRECTORY="${PROJECT_SOURCE_DIR}/tests/compatibility/local-1"
  AGORA_MACHINE_RECORD="${PROJECT_SOURCE_DIR}/tests/compatibility/machine/record-1.txt")
